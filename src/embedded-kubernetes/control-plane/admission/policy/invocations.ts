/** Finds the policies, bindings and parameters that apply to a request. */

import { selectorMatches } from '../../../../base/label-selector.ts'
import { kindText } from '../../../../base/quote-go.ts'
import type { CelValue } from '../../cel/cel-value.ts'
import { fromJson } from '../../cel/json-values.ts'
import { ApiError, notFound } from '../../errors.ts'
import type { Core } from '../../registry/core.ts'
import { storageName } from '../../registry/kind-traits.ts'
import type { ResourceDefinition } from '../../registry/resource-definition.ts'
import { viewOf } from '../../registry/view.ts'
import { prepareViews } from '../../registry/webhook-conversion.ts'
import { type Entry, keyOf } from '../../store/entry.ts'
import { inTurns } from '../../turns.ts'
import { type Match, matchRequest } from '../match.ts'
import type { AdmissionHost, AdmissionRequest } from '../plugin.ts'
import { type CompiledPolicy, compilePolicy } from './compile.ts'
import { orFailure, PolicyFailure, prepareAuthorizer } from './evaluation.ts'
import type { BindingSpec, MatchResources, PolicyResources, PolicySpec } from './kinds.ts'

interface Named<Spec> {
  readonly name: string
  readonly spec: Spec
}

/** One evaluation of a policy, for one of its bindings and at most one parameter object. */
export interface Invocation {
  readonly policy: Named<PolicySpec>
  readonly binding: Named<BindingSpec>
  readonly match: Match
  readonly params: { readonly definition: ResourceDefinition; readonly entry: Entry } | undefined
}

/** Why a policy refuses a request. */
export interface Denial {
  readonly policy: Named<PolicySpec>
  /** The binding through which the policy applied. It is undefined if the policy itself is misconfigured. */
  readonly binding?: Named<BindingSpec>
  readonly message: string
  readonly reason?: string | undefined
}

export const failsClosed = ({ spec }: Named<PolicySpec>): boolean => spec.failurePolicy !== 'Ignore'

interface Bound {
  readonly policy: Named<PolicySpec>
  readonly bindings: readonly Named<BindingSpec>[]
}

function named<Spec>({ object }: Entry): Named<Spec> {
  return { name: object.metadata.name, spec: (object['spec'] ?? {}) as Spec }
}

export class BoundPolicies {
  readonly #host: AdmissionHost
  readonly #resources: PolicyResources
  #bound: readonly Bound[] | undefined

  constructor(host: AdmissionHost, resources: PolicyResources) {
    this.#host = host
    this.#resources = resources
    for (const resource of [resources.policies, resources.bindings]) {
      host.core.store.watch(resource, () => {
        this.#bound = undefined
      })
    }
  }

  /**
   * Returns an Invocation for each policy, binding and parameter object that apply to the request, and a Denial for
   * each misconfigured policy or binding, unless its `failurePolicy` is Ignore. The list is sorted by policy name and
   * then by binding name.
   */
  select(request: AdmissionRequest): (Invocation | Denial)[] {
    this.#bound ??= this.#read()
    return this.#bound
      .flatMap((bound) => selectOf(this.#host, request, bound))
      .filter((selected) => 'match' in selected || failsClosed(selected.policy))
  }

  #read(): Bound[] {
    const { store } = this.#host.core
    const all = [...store.collection(this.#resources.bindings).entries()].map(named<BindingSpec>)
    const byPolicy = Map.groupBy(all, ({ spec }) => spec.policyName)
    return [...store.collection(this.#resources.policies).entries()].flatMap((entry) => {
      const bindings = byPolicy.get(entry.key)
      return bindings === undefined ? [] : [{ policy: named<PolicySpec>(entry), bindings }]
    })
  }
}

function selectOf(
  host: AdmissionHost,
  request: AdmissionRequest,
  { policy, bindings }: Bound,
): (Invocation | Denial)[] {
  const { matchConstraints = {}, paramKind } = policy.spec
  const match = matchResources(host, request, matchConstraints, [])
  if (match === undefined) return []
  const definition = paramKind && host.core.registry.findKind(paramKind)
  if (paramKind !== undefined && definition === undefined) {
    const message = `failed to configure policy: failed to find resource referenced by paramKind: '${kindText(paramKind)}'`
    return [{ policy, message }]
  }
  return bindings.flatMap((binding): (Invocation | Denial)[] => {
    const { matchResources: narrowed, paramRef } = binding.spec
    if (narrowed !== undefined && matchResources(host, request, narrowed, EVERYTHING) === undefined) return []
    if (definition === undefined || paramRef === undefined) return [{ policy, binding, match, params: undefined }]
    const found = orFailure(() => findParams(host.core, definition, paramRef, request.namespace))
    if (found instanceof PolicyFailure)
      return [{ policy, binding, message: `failed to configure binding: ${found.message}` }]
    return found.map((entry) => ({ policy, binding, match, params: { definition, entry } }))
  })
}

type Rules = NonNullable<MatchResources['resourceRules']>

const EVERYTHING: Rules = [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*/*'], scope: '*' }]

function matchResources(
  host: AdmissionHost,
  request: AdmissionRequest,
  match: MatchResources,
  ifNoRules: Rules,
): Match | undefined {
  const { resourceRules = [], excludeResourceRules: excludeRules = [], ...others } = match
  return matchRequest(host, request, {
    ...others,
    rules: resourceRules.length > 0 ? resourceRules : ifNoRules,
    excludeRules,
  })
}

/**
 * Returns the parameter objects that a binding's `paramRef` selects.
 * @throws PolicyFailure if `paramRef` does not fit the scope of the kind or request, or if it selects nothing and its
 * `parameterNotFoundAction` is `Deny`
 */
function findParams(
  { store }: Core,
  definition: ResourceDefinition,
  { name, namespace, selector, parameterNotFoundAction }: NonNullable<BindingSpec['paramRef']>,
  requestNamespace: string,
): Entry[] {
  const where = definition.namespaced ? (namespace ?? requestNamespace) : undefined
  if (where === '')
    throw new PolicyFailure('cannot use namespaced paramRef in policy binding that matches cluster-scoped resources')
  if (where === undefined && namespace !== undefined) {
    throw new PolicyFailure('paramRef.namespace must not be provided for a cluster-scoped `paramKind`')
  }
  const stored = store.collection(storageName(definition))
  const entries =
    name === undefined
      ? [...stored.entries(keyOf(where, ''))].filter(({ object }) => selectorMatches(selector, object.metadata.labels))
      : [stored.get(keyOf(where, name))].filter((entry) => entry !== undefined)
  if (entries.length === 0 && parameterNotFoundAction === 'Deny') {
    throw new PolicyFailure('no params found for policy binding with `Deny` parameterNotFoundAction')
  }
  return entries
}

/**
 * Returns the value of the CEL variable `params`. If the parameter object is stored in another API version, this may
 * wait for a conversion webhook.
 */
export async function readParams({ core }: AdmissionHost, { params }: Invocation): Promise<CelValue | PolicyFailure> {
  if (params === undefined) return null
  const { definition, entry } = params
  try {
    await inTurns(prepareViews(core, definition, [entry]))
    return fromJson(viewOf(definition, entry).object)
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return new PolicyFailure(`failed to configure binding: ${error.message}`, { cause: error })
  }
}

/** Compiles the policy and loads what its expressions need. */
export async function prepare(host: AdmissionHost, { policy }: Invocation): Promise<CompiledPolicy> {
  const compiled = compilePolicy(policy.spec)
  const { conditions, variables, validations, mutations } = compiled
  const programs = [...variables.map(([, program]) => program), ...validations.map(({ test }) => test)]
  await prepareAuthorizer(host, [...conditions, ...programs, ...mutations])
  return compiled
}

/**
 * Returns the value of the CEL variable `namespaceObject`, which is null for a cluster-scoped resource.
 * @throws ApiError 404 if the namespace does not exist
 */
export function namespaceOf({ core }: AdmissionHost, { definition, namespace }: AdmissionRequest): CelValue {
  if (!definition.namespaced) return null
  const entry = core.store.get('namespaces', namespace)
  if (entry === undefined) throw notFound({ group: '', plural: 'namespaces' }, namespace)
  return fromJson(entry.object)
}
