/** Runs MutatingAdmissionPolicies. */

import { objectType, type ValueType, valueTypeOf } from '../../apply/value-type.ts'
import { REF_PREFIX, resolveBuiltin } from '../../builtin/schemas.ts'
import { ApiError, forbidden, internalError } from '../../errors.ts'
import { cannotBeHandled } from '../../registry/decode-object.ts'
import { cloneJson } from '../../schema/json.ts'
import { pruneUnknown } from '../../schema/prune.ts'
import type { Schema } from '../../schema/schema.ts'
import { nextTurn, startTurn } from '../../turns.ts'
import { isOwnKind, type Match } from '../match.ts'
import type { AdmissionHost, Mutation, Plugin } from '../plugin.ts'
import { inVersion, replaceFrom } from '../versions.ts'
import { Evaluation, type Inputs, inputsOf, orFailure, PolicyFailure } from './evaluation.ts'
import {
  BoundPolicies,
  type Denial,
  failsClosed,
  type Invocation,
  namespaceOf,
  prepare,
  readParams,
} from './invocations.ts'
import { MUTATING } from './kinds.ts'
import { conditionsHold } from './match-conditions.ts'
import { notMerged, patchWithConfiguration, patchWithOperations } from './patches.ts'

export function mutatingPolicies(host: AdmissionHost): Plugin {
  const policies = new BoundPolicies(host, MUTATING)
  return {
    mutate(request) {
      const selected = policies.select(request)
      return selected.length === 0 ? undefined : mutateAll(host, request, selected)
    },
  }
}

async function mutateAll(
  host: AdmissionHost,
  request: Mutation,
  selected: readonly (Invocation | Denial)[],
): Promise<void> {
  const denials = selected.filter((one) => 'message' in one)
  let isTurnOver = startTurn()
  for (const invocation of selected.filter((one) => 'match' in one)) {
    const { policy, binding } = invocation
    const failures = await mutateOne(host, request, invocation)
    if (failsClosed(policy))
      denials.push(...failures.map(({ message }) => ({ policy, binding, message, reason: 'Invalid' })))
    if (isTurnOver()) isTurnOver = await nextTurn().then(startTurn)
  }
  if (denials.length > 0) throw refusal(request, denials)
}

/**
 * Applies the mutations of one policy to the request, and returns their failures. A mutation that fails is skipped, and
 * the others still apply.
 */
async function mutateOne(host: AdmissionHost, request: Mutation, invocation: Invocation): Promise<PolicyFailure[]> {
  const { policy, match } = invocation
  const { conditions, variables, mutations } = await prepare(host, invocation)
  const params = await readParams(host, invocation)
  if (params instanceof PolicyFailure) return [params]
  const observe = async (): Promise<{ object: unknown; inputs: Inputs }> => {
    const shown = await inVersion(host, request, match)
    return { object: shown.object, inputs: { ...inputsOf(host, shown, match), params } }
  }
  const before = await observe()
  const holds = orFailure(() => conditionsHold(conditions, before.inputs))
  if (holds instanceof PolicyFailure) return [holds]
  if (!holds || request.object === undefined || !(await isDue(request, invocation))) return []
  const failures: PolicyFailure[] = []
  for (const [index, program] of mutations.entries()) {
    const { object, inputs } = await observe()
    const patched = orFailure(() => {
      const value = new Evaluation({ ...inputs, namespaceObject: namespaceOf(host, request) }, variables).run(program)
      if (value instanceof PolicyFailure) throw value
      if (policy.spec.mutations?.[index]?.patchType === 'JSONPatch') return patchWithOperations(object, value)
      return patchWithConfiguration(object, value, typeOf(request, match))
    })
    if (patched instanceof PolicyFailure) failures.push(patched)
    else if (patched !== object) await adopt(host, request, match, patched)
  }
  return failures
}

/**
 * Reports whether the policy should run in this round of the mutating phase, given its `reinvocationPolicy`. The policy
 * runs only after `invoke` has returned, so `invoke` counts the policy's own changes as a reason to run it again. A
 * webhook is not run again for its own changes `[k8s]`.
 */
async function isDue(request: Mutation, { policy, binding, params }: Invocation): Promise<boolean> {
  const id = `policy ${policy.name} ${binding.name} ${params?.entry.key}`
  let due = false
  await request.invoke(id, policy.spec.reinvocationPolicy, () => {
    due = true
  })
  return due
}

const EVICTION: Schema = { $ref: `${REF_PREFIX}io.k8s.api.policy.v1.Eviction` }

/**
 * Returns the type by which an ApplyConfiguration is merged into the request's object. Among the kinds that only
 * subresources accept, such as Scale, only Eviction can be merged `[k8s]`.
 */
function typeOf(request: Mutation, { definition, kind: { group, version, kind } }: Match): ValueType {
  if (isOwnKind(request)) return objectType(definition)
  if (kind === 'Eviction') return valueTypeOf(EVICTION, { resolve: resolveBuiltin, preserve: false })
  throw notMerged(`no corresponding type for ${group}/${version}, Kind=${kind}`)
}

/**
 * Makes `patched` the request's object. If it cannot be decoded as the request's kind, the request fails with an
 * internal error, whatever the policy's `failurePolicy` is `[k8s]`.
 */
async function adopt(host: AdmissionHost, request: Mutation, match: Match, patched: unknown): Promise<void> {
  const isTyped = match.definition.origin === 'builtin' && isOwnKind(request)
  const unknown = isTyped ? pruneUnknown(match.definition.schema(), cloneJson(patched), resolveBuiltin) : []
  if (unknown.length > 0) {
    throw internalError(`strict decoding error: ${unknown.map((path) => `unknown field "${path}"`).join(', ')}`)
  }
  try {
    await replaceFrom(host, request, match, patched)
  } catch (error) {
    if (!(error instanceof ApiError && error.code === 400)) throw error
    throw internalError(error.message.replace(cannotBeHandled(request.definition), ''), error)
  }
}

function refusal({ definition, name }: Mutation, denials: readonly Denial[]): ApiError {
  const causes = denials.map(({ policy, binding, message }) => {
    const who = binding === undefined ? `"${policy.name}"` : `'${policy.name}' with binding '${binding.name}'`
    return { message: `policy ${who} denied request: ${message}` }
  })
  const { details = {} } = forbidden(definition, name, '', causes)
  return new ApiError(403, denials[0]?.reason ?? 'Forbidden', causes[0]?.message ?? '', { details })
}
