/** The Pod strategy: defaults, admission, the initial status, and the fields that an update may change [k8s core/pod]. */

import { podResources } from '../../admission/resource-list.ts'
import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { forbiddenError, invalidError } from '../../schema/field-error.ts'
import { cloneJson, equalJson } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import { at, ensureFields, except, type Fields, fieldsAt, isFields, listAt, setDefault, textAt } from '../fields.ts'
import { admitPriority, type PriorityClasses } from '../priority-classes.ts'
import { quantityText } from '../quantity.ts'
import { APP_ARMOR, profileOf } from '../rules/pod-annotations.ts'
import { comparing, errorsOf, type Field } from '../validation/field.ts'
import { validatePodSpec } from '../validation/pod-spec.ts'
import { POD_PARTS } from './pod-parts.ts'
import { containersOf, defaultPodSpec, exposeHostPorts } from './pod-spec-defaults.ts'
import { initialStatus, podStatusStrategy } from './pod-status.ts'

export function createPodStrategy(classes: PriorityClasses, namesAccount = true): Strategy {
  const admit = (pod: StoredObject): void => {
    const spec = ensureFields(pod, 'spec')
    if (namesAccount) setDefault(spec, 'serviceAccountName', textAt(spec, 'serviceAccount', 'default'))
    admitTolerations(spec)
  }
  return {
    ...podStrategy,
    prepareForAdmission: admit,
    prepareForCreate(pod) {
      admitPriority(pod, classes)
      admit(pod)
      completeRequests(fieldsAt(pod, 'spec'))
      mergeLabelKeys(pod)
      copyAppArmorAnnotations(pod)
      pod['status'] = initialStatus(pod)
    },
  }
}

const podStrategy: Strategy = {
  ...podStatusStrategy,
  prepareForUpdate(pod, old) {
    const spec = ensureFields(pod, 'spec')
    admitTolerations(spec)
    restore(
      spec,
      old['spec'],
      ['priority', 'preemptionPolicy'].filter((name) => spec[name] === undefined),
    )
  },
  defaults(pod) {
    const spec = ensureFields(pod, 'spec')
    completeRequests(spec)
    defaultPodSpec(spec)
    exposeHostPorts(spec)
    completePodRequests(spec)
    for (const variable of containersOf(spec).flatMap((container) => listAt(container, 'env')))
      setDefault(fieldsAt(variable, 'valueFrom.fileKeyRef'), 'optional', false)
    setDefault(spec, 'enableServiceLinks', true)
    if (Number(spec['terminationGracePeriodSeconds']) < 0) spec['terminationGracePeriodSeconds'] = 1
  },
  validate: (pod) => errorsOf(validatePodSpec, pod['spec'], 'spec'),
  validateCreate: (pod) =>
    errorsOf((field) => field.get('spec.ephemeralContainers').forbidden('cannot be set on create'), pod),
  parts: POD_PARTS,
  validateUpdate: validatePodUpdate,
}

/** A missing request defaults to the limit. This applies to pods, not to templates. */
function completeRequests(spec: Fields): void {
  for (const container of containersOf(spec)) {
    const limits = at(container, 'resources.limits')
    if (!isFields(limits)) continue
    const requests = ensureFields(fieldsAt(container, 'resources'), 'requests')
    for (const [name, limit] of Object.entries(limits)) setDefault(requests, name, limit)
  }
}

/** A pod with limits of its own requests what its containers do, or else its limit. */
function completePodRequests(spec: Fields): void {
  const limits = at(spec, 'resources.limits')
  if (!isFields(limits)) return
  const requests = ensureFields(fieldsAt(spec, 'resources'), 'requests')
  for (const [name, total] of podResources({ spec: except(spec, 'resources') }, 'requests'))
    if (name === 'cpu' || name === 'memory') setDefault(requests, name, quantityText(total))
  for (const [name, limit] of Object.entries(limits)) setDefault(requests, name, limit)
}

function copyAppArmorAnnotations({ spec, metadata: { annotations } }: StoredObject): void {
  for (const container of annotations ? containersOf(spec) : []) {
    const profile = profileOf(annotations?.[APP_ARMOR + textAt(container, 'name')] ?? '')
    if (profile !== undefined && !equalJson(profile, at(spec, 'securityContext.appArmorProfile')))
      setDefault(ensureFields(container, 'securityContext'), 'appArmorProfile', profile)
  }
}

/** Turns `matchLabelKeys` and `mismatchLabelKeys` into requirements of their selector, with the values of the pod's own labels. */
function mergeLabelKeys({ spec, metadata: { labels = {} } }: StoredObject): void {
  const terms = [at(spec, 'affinity.podAffinity'), at(spec, 'affinity.podAntiAffinity')].flatMap((affinity) => [
    ...listAt(affinity, 'requiredDuringSchedulingIgnoredDuringExecution'),
    ...listAt(affinity, 'preferredDuringSchedulingIgnoredDuringExecution').map((one) => at(one, 'podAffinityTerm')),
  ])
  for (const term of [...terms, ...listAt(spec, 'topologySpreadConstraints')]) {
    const added = Object.entries({ matchLabelKeys: 'In', mismatchLabelKeys: 'NotIn' }).flatMap(([list, operator]) =>
      listAt(term, list)
        .map(String)
        .filter((key) => Object.hasOwn(labels, key))
        .map((key) => ({ key, operator, values: [labels[key]] })),
    )
    const selector = fieldsAt(term, 'labelSelector')
    if (added.length > 0) selector['matchExpressions'] = [...listAt(selector, 'matchExpressions'), ...added]
  }
}

const NODE_TROUBLE = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']

/** By default, a pod tolerates a node that is not ready for five minutes. */
function admitTolerations(spec: Fields): void {
  const tolerations = listAt(spec, 'tolerations')
  const missing = NODE_TROUBLE.filter((key) => !tolerations.some((toleration) => covers(toleration, key)))
  if (missing.length === 0) return
  const added = missing.map((key) => ({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 300 }))
  spec['tolerations'] = [...tolerations, ...added]
}

function covers(toleration: unknown, key: string): boolean {
  const own = textAt(toleration, 'key')
  const effect = textAt(toleration, 'effect')
  return (own === key || own === '') && (effect === 'NoExecute' || effect === '')
}

const UPDATABLE = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
]

function validatePodUpdate(pod: StoredObject, old: StoredObject): FieldError[] {
  const [next, previous] = [fieldsAt(pod, 'spec'), fieldsAt(old, 'spec')]
  if (equalJson(next, previous)) return []
  for (const list of ['containers', 'initContainers']) {
    if (listAt(next, list).length !== listAt(previous, list).length) {
      return [forbiddenError(`spec.${list}`, 'pod updates may not add or remove containers')]
    }
  }
  const errors = [
    ...checkDeadline(next, previous),
    ...checkTolerations(next, previous),
    ...comparing(validateGated)(pod, old),
  ]
  if (equalJson(withOldUpdatables(next, previous), previous)) return errors
  return [...errors, forbiddenError('spec', `pod updates may not change fields other than ${UPDATABLE.join(',')}\n`)]
}

/** Returns the new spec with all mutable fields reset to their old values. Any remaining difference is forbidden. */
function withOldUpdatables(next: Fields, previous: Fields): Fields {
  const spec = cloneJson(next)
  for (const list of ['containers', 'initContainers']) {
    const before = listAt(previous, list)
    for (const [index, container] of listAt(spec, list).entries()) {
      if (isFields(container)) restore(container, before[index], ['image'])
    }
  }
  restore(spec, previous, ['activeDeadlineSeconds', 'tolerations', 'schedulingGates', ...whileGated(next, previous)])
  return spec
}

/** A pod with scheduling gates may still change its node selector and node affinity. */
function whileGated(next: Fields, previous: Fields): string[] {
  if (listAt(previous, 'schedulingGates').length === 0) return []
  const [after, before] = [next, previous].map((spec) => except(spec['affinity'], 'nodeAffinity'))
  return equalJson(after, before) ? ['nodeSelector', 'affinity'] : ['nodeSelector']
}

function restore(target: Fields, source: unknown, names: readonly string[]): void {
  for (const name of names) {
    const value = at(source, name)
    if (value === undefined) delete target[name]
    else target[name] = value
  }
}

function checkDeadline(next: Fields, previous: Fields): FieldError[] {
  const field = 'spec.activeDeadlineSeconds'
  const [after, before] = [next['activeDeadlineSeconds'], previous['activeDeadlineSeconds']]
  if (typeof before !== 'number' || after === before) return []
  if (typeof after !== 'number')
    return [invalidError(field, null, 'must not update from a positive integer to nil value')]
  return after > before ? [invalidError(field, after, 'must be less than or equal to previous value')] : []
}

function checkTolerations(next: Fields, previous: Fields): FieldError[] {
  const after = listAt(next, 'tolerations')
  const kept = listAt(previous, 'tolerations').every((toleration) =>
    after.some((other) => sameToleration(other, toleration)),
  )
  return kept
    ? []
    : [forbiddenError('spec.tolerations', 'existing toleration can not be modified except its tolerationSeconds')]
}

function sameToleration(left: unknown, right: unknown): boolean {
  const strip = (toleration: unknown): Fields => ({ ...(toleration as Fields), tolerationSeconds: undefined })
  return equalJson(strip(left), strip(right))
}

const NODE_TERMS = 'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms'

/** Gates can only be removed, and the choice of nodes only be narrowed. */
function validateGated(pod: Field, old: Field): void {
  const gatesOf = (owner: Field) => owner.items('spec.schedulingGates').map((gate) => gate.get('name'))
  const known = new Set(gatesOf(old).map(({ text }) => text))
  for (const gate of gatesOf(pod))
    if (!known.has(gate.text)) gate.refuse(`only deletion is allowed, but found new scheduling gate '${gate.text}'`)
  if (known.size === 0) return
  const [selector, before] = [pod.get('spec.nodeSelector'), old.get('spec.nodeSelector')]
  if (before.keys().some((key) => selector.entry(key).value !== before.entry(key).value))
    selector.invalid('only additions to spec.nodeSelector are allowed (no mutations or deletions)')
  const [terms, oldTerms] = [pod.items(NODE_TERMS), old.items(NODE_TERMS)]
  if (oldTerms.length > 0 && terms.length !== oldTerms.length)
    pod.get(NODE_TERMS).invalid('no additions/deletions to non-empty NodeSelectorTerms list are allowed')
  else
    terms
      .find((term, index) => !extendsTerm(term.value, oldTerms[index]?.value))
      ?.invalid('only additions are allowed (no mutations or deletions)')
}

const extendsTerm = (term: unknown, old: unknown): boolean =>
  ['matchExpressions', 'matchFields'].every((list) =>
    listAt(old, list).every((requirement, index) => equalJson(requirement, listAt(term, list)[index])),
  )
