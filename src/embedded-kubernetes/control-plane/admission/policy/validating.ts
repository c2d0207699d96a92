/** Runs ValidatingAdmissionPolicies. */

import type { CelValue } from '../../cel/cel-value.ts'
import { ApiError, forbidden } from '../../errors.ts'
import { nextTurn, startTurn } from '../../turns.ts'
import type { AdmissionHost, AdmissionRequest, Plugin } from '../plugin.ts'
import { inVersion } from '../versions.ts'
import type { CompiledPolicy } from './compile.ts'
import { Evaluation, type Inputs, inputsOf, orFailure, PolicyFailure, withoutAuthorizer } from './evaluation.ts'
import {
  BoundPolicies,
  type Denial,
  failsClosed,
  type Invocation,
  namespaceOf,
  prepare,
  readParams,
} from './invocations.ts'
import { VALIDATING, type Validation } from './kinds.ts'
import { conditionsHold } from './match-conditions.ts'

/** The maximum size of the message that a `messageExpression` returns `[k8s]`. */
const MAX_MESSAGE_BYTES = 5 * 1024
const MAX_ANNOTATION_LENGTH = 10 * 1024

const CODES: Readonly<Record<string, number>> = { Unauthorized: 401, Forbidden: 403, RequestEntityTooLarge: 413 }

export function validatingPolicies(host: AdmissionHost): Plugin {
  const policies = new BoundPolicies(host, VALIDATING)
  return {
    validate(request) {
      const selected = policies.select(request)
      return selected.length === 0 ? undefined : validateAll(host, request, selected)
    },
  }
}

/** The denials and audit annotations that all policies produce for one request. */
interface Report {
  readonly request: AdmissionRequest
  readonly denials: Denial[]
  /** The values of each audit annotation, by key. One key can have several values, because each binding evaluates the policy separately. */
  readonly annotations: Map<string, Set<string>>
}

async function validateAll(
  host: AdmissionHost,
  request: AdmissionRequest,
  selected: readonly (Invocation | Denial)[],
): Promise<void> {
  const report: Report = { request, denials: [], annotations: new Map() }
  let isTurnOver = startTurn()
  for (const one of selected) {
    if ('match' in one) await validateOne(host, report, one)
    else report.denials.push(one)
    if (isTurnOver()) isTurnOver = await nextTurn().then(startTurn)
  }
  for (const [key, values] of report.annotations) request.annotate(key, [...values].join(', '))
  const [first] = report.denials
  if (first !== undefined) throw refusal(request, first)
}

async function validateOne(host: AdmissionHost, report: Report, invocation: Invocation): Promise<void> {
  const { policy, match } = invocation
  const params = await readParams(host, invocation)
  if (params instanceof PolicyFailure) {
    if (failsClosed(policy)) report.denials.push({ ...invocation, message: params.message })
    return
  }
  const compiled = await prepare(host, invocation)
  const given = { ...inputsOf(host, await inVersion(host, report.request, match), match), params }
  const inputs = { ...given, namespaceObject: namespaceOf(host, report.request) }
  const outcome = orFailure(() => {
    if (!conditionsHold(compiled.conditions, given)) return { verdicts: [], values: [] }
    const verdicts = judge(compiled, inputs)
    const evaluation = new Evaluation(withoutAuthorizer(inputs), compiled.variables)
    return { verdicts, values: compiled.annotations.map((program) => evaluation.run(program)) }
  })
  const { verdicts, values } = outcome instanceof PolicyFailure ? { verdicts: [outcome], values: [] } : outcome
  for (const [index, verdict] of verdicts.entries()) {
    const counts = verdict instanceof PolicyFailure ? failsClosed(policy) : true
    if (verdict !== undefined && counts) act(report, invocation, verdict, index)
  }
  collectAnnotations(report, invocation, values)
}

type Objection = Pick<Denial, 'message' | 'reason'>

/**
 * Evaluates a policy's validations. Returns one entry for each: undefined if it passes, and otherwise the message to
 * report.
 * @throws PolicyFailure if the validations use up the cost budget
 */
function judge({ validations, variables }: CompiledPolicy, inputs: Inputs): (Objection | undefined)[] {
  const evaluation = new Evaluation(inputs, variables)
  const outcomes = validations.map(({ test }) => evaluation.run(test))
  const messages = new Evaluation(withoutAuthorizer(inputs), variables, evaluation.remaining)
  return validations.map(({ source, message }, index) => {
    const outcome = outcomes[index]
    if (outcome === true) return undefined
    if (outcome instanceof PolicyFailure) return outcome
    const computed = orFailure(() => message && messages.run(message))
    if (messages.remaining >= 0) return { message: messageOf(source, computed), reason: source.reason }
    return new PolicyFailure(`failed messageExpression: ${computed instanceof PolicyFailure ? computed.message : ''}`)
  })
}

/**
 * Returns the message of a failed validation. This is `computed`, the result of its `messageExpression`, if that is a
 * single line within the size limit. Otherwise it is the static `message`, or a text that quotes the expression.
 */
function messageOf({ message = '', expression }: Validation, computed: unknown): string {
  const text = typeof computed === 'string' ? computed.trim() : ''
  if (text !== '' && !text.includes('\n') && Buffer.byteLength(text) <= MAX_MESSAGE_BYTES) return text
  return message.trim() || `failed expression: ${expression.trim()}`
}

function act(
  { request, denials }: Report,
  { policy, binding }: Invocation,
  objection: Objection,
  expressionIndex: number,
): void {
  const { message, reason } = objection
  const { validationActions = [] } = binding.spec
  if (validationActions.includes('Deny')) denials.push({ policy, binding, message, reason })
  if (validationActions.includes('Warn')) {
    request.warn(
      `Validation failed for ValidatingAdmissionPolicy '${policy.name}' with binding '${binding.name}': ${message}`,
    )
  }
  if (validationActions.includes('Audit')) {
    const failure = { message, policy: policy.name, binding: binding.name, expressionIndex, validationActions }
    request.annotate('validation.policy.admission.k8s.io/validation_failure', JSON.stringify([failure]))
  }
}

/**
 * Adds the values of a policy's audit annotations to the report. Unless `failurePolicy` is Ignore, an annotation that
 * fails to evaluate denies the request, whatever the binding's `validationActions` are `[k8s]`.
 */
function collectAnnotations(
  report: Report,
  { policy, binding }: Invocation,
  values: readonly (CelValue | PolicyFailure)[],
): void {
  for (const [index, value] of values.entries()) {
    if (value instanceof PolicyFailure && failsClosed(policy))
      report.denials.push({ policy, binding, message: value.message })
    if (typeof value !== 'string' || value.trim() === '') continue
    const key = `${policy.name}/${policy.spec.auditAnnotations?.[index]?.key}`
    report.annotations.getOrInsert(key, new Set()).add(value.trim().slice(0, MAX_ANNOTATION_LENGTH))
  }
}

function refusal(
  { definition, name }: AdmissionRequest,
  { policy, binding, message, reason = 'Invalid' }: Denial,
): ApiError {
  const bound = binding === undefined ? '' : ` with binding '${binding.name}'`
  const why = `ValidatingAdmissionPolicy '${policy.name}'${bound} denied request: ${message}`
  const { message: text, details = {} } = forbidden(definition, name, why, [{ message: why }])
  return new ApiError(CODES[reason] ?? 422, reason, text, { details })
}
