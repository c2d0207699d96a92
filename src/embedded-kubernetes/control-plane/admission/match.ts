/** Decides which requests an admission webhook or policy applies to. */

import type * as k8s from '../../../api/builtin/generated/types.ts'
import { type LabelSelector, selectorMatches } from '../../../base/label-selector.ts'
import { notFound } from '../errors.ts'
import { storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import type { Labels } from '../selectors/label-selector.ts'
import type { AdmissionHost, AdmissionRequest, Change, GroupVersionKind } from './plugin.ts'

export type Rule = k8s.NamedRuleWithOperations

export interface Criteria {
  readonly rules?: readonly Rule[] | undefined
  readonly excludeRules?: readonly Rule[] | undefined
  /** `Exact` or `Equivalent`. With `Equivalent`, the default, a rule also matches requests for other versions of the same resource. */
  readonly matchPolicy?: string | undefined
  readonly namespaceSelector?: LabelSelector | undefined
  readonly objectSelector?: LabelSelector | undefined
}

/**
 * The API version of the resource that a rule matched. The request's objects are converted to this version before the
 * webhook or policy sees them.
 */
export interface Match {
  readonly definition: ResourceDefinition
  readonly kind: GroupVersionKind
}

/**
 * Returns the API version in which the request matches `criteria`, or undefined if it does not match.
 * @throws ApiError 404 if the rules match and the namespace selector needs a namespace that does not exist
 */
export function matchRequest(host: AdmissionHost, request: AdmissionRequest, criteria: Criteria): Match | undefined {
  const { rules = [], excludeRules = [], matchPolicy, namespaceSelector, objectSelector } = criteria
  const definition = matchRules(host, request, rules, matchPolicy)
  if (definition === undefined || matchRules(host, request, excludeRules, matchPolicy) !== undefined) return undefined
  if (!selectsObject(request, objectSelector) || !selectsNamespace(host, request, namespaceSelector)) return undefined
  const { group, version, kind } = definition
  return { definition, kind: isOwnKind(request) ? { group, version, kind } : request.kind }
}

/** Reports whether the request's objects have the resource's own kind, as opposed to a subresource's kind such as Scale. */
export function isOwnKind({ kind, definition }: AdmissionRequest): boolean {
  return kind.kind === definition.kind && kind.group === definition.group
}

/**
 * Reports whether the change is to an object that configures admission. No webhook or policy sees such a change, so
 * that a broken webhook or policy can always be removed.
 */
export function isExempt({ definition }: Change): boolean {
  return definition.group === 'admissionregistration.k8s.io'
}

function matchRules(
  { core }: AdmissionHost,
  request: Change,
  rules: readonly Rule[],
  matchPolicy: string | undefined,
): ResourceDefinition | undefined {
  const { definition } = request
  const candidates = rules.filter((rule) => coversRequest(rule, request))
  if (candidates.some((rule) => coversVersion(rule, definition))) return definition
  if (candidates.length === 0 || matchPolicy === 'Exact') return undefined
  const storage = storageName(definition)
  const equivalents = core.registry.all().filter((other) => storageName(other) === storage)
  return candidates.flatMap((rule) => equivalents.filter((other) => coversVersion(rule, other)))[0]
}

function lists(values: readonly string[] = [], value: string): boolean {
  return values.includes('*') || values.includes(value)
}

function coversVersion(rule: Rule, { group, version }: ResourceDefinition): boolean {
  return lists(rule.apiGroups, group) && lists(rule.apiVersions, version)
}

function coversRequest(rule: Rule, { operation, definition, subresource, name }: Change): boolean {
  const { scope = '*', resources = [], resourceNames = [] } = rule
  return (
    lists(rule.operations, operation) &&
    (scope === '*' || (scope === 'Namespaced') === definition.namespaced) &&
    (resourceNames.length === 0 || resourceNames.includes(name)) &&
    resources.some((text) => {
      const [resource, part = ''] = text.split('/')
      return (resource === '*' || resource === definition.plural) && (part === '*' || part === subresource)
    })
  )
}

function isEmpty({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean {
  return matchExpressions.length === 0 && Object.keys(matchLabels).length === 0
}

/**
 * Reports whether the selector matches the new or the old object. The object of a CONNECT request, such as
 * PodExecOptions, has no metadata, so only an empty selector matches it.
 */
function selectsObject({ object, oldObject }: Change, selector: LabelSelector | undefined): boolean {
  if (isEmpty(selector)) return true
  return [object, oldObject].some((one) => one?.metadata && selectorMatches(selector, one.metadata.labels ?? {}))
}

function selectsNamespace(host: AdmissionHost, request: Change, selector: LabelSelector | undefined): boolean {
  const isNamespace = storageName(request.definition) === 'namespaces'
  if (isEmpty(selector) || (request.namespace === '' && !isNamespace)) return true
  const isWritten = isNamespace && request.subresource === '' && request.object !== undefined
  return selectorMatches(selector, isWritten ? request.object?.metadata.labels : storedLabels(host, request))
}

function storedLabels({ core }: AdmissionHost, { namespace }: Change): Labels | undefined {
  const entry = core.store.get('namespaces', namespace)
  if (entry === undefined) throw notFound({ group: '', plural: 'namespaces' }, namespace)
  return entry.object.metadata.labels
}
