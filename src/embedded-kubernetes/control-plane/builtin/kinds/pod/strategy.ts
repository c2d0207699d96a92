/** Defines the defaults, admission and validation that apply to Pods but not to pod templates [k8s core/pod]. */

import { quantityText } from '../../../../../base/quantity.ts'
import { podResources } from '../../../admission/resource-list.ts'
import type { StoredObject, Strategy } from '../../../registry/resource-definition.ts'
import { equalJson } from '../../../schema/json.ts'
import { at, ensureFields, except, type Fields, fieldsAt, isFields, listAt, setDefault, textAt } from '../../fields.ts'
import { admitPriority, type PriorityClasses } from '../../priority-classes.ts'
import {
  APP_ARMOR,
  profileOf,
  validateAnnotations,
  validateAnnotationUpdate,
  validateProfilesMatch,
} from './annotations.ts'
import { containersOf, defaultPodSpec, exposeHostPorts } from './defaults.ts'
import { containersIn } from './security.ts'
import { validatePodSpec } from './spec.ts'
import { initialStatus, podStatusStrategy } from './status.ts'
import { POD_PARTS } from './subresources.ts'
import { copyFields, validateSpecUpdate } from './update.ts'
import { validatePodVolumes } from './volumes.ts'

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
    copyFields(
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
  validate(pod) {
    const spec = pod.get('spec')
    validatePodSpec(spec)
    validateAnnotations(pod.onWrite.get('metadata.annotations'), spec)
    for (const image of containersIn(spec.onWrite).map((container) => container.get('image')))
      if (image.text !== image.text.trim()) image.invalid('must not have leading or trailing whitespace')
    validatePodVolumes(pod.onWrite)
  },
  validateCreate(pod) {
    pod.get('spec.ephemeralContainers').forbidden('cannot be set on create')
    const spec = pod.get('spec')
    if (spec.get('schedulingGates').isSet)
      spec.get('nodeName').forbidden('cannot be set until all schedulingGates have been cleared')
    validateProfilesMatch(pod.get('metadata.annotations'), spec)
  },
  validateUpdate(pod, old) {
    if (pod.differs(old, 'spec')) validateSpecUpdate(pod, old)
    validateAnnotationUpdate(pod, old)
  },
  parts: POD_PARTS,
}

/** Defaults each missing container request to its limit. This applies to pods, not to templates. */
function completeRequests(spec: Fields): void {
  for (const container of containersOf(spec)) {
    const limits = at(container, 'resources.limits')
    if (!isFields(limits)) continue
    const requests = ensureFields(fieldsAt(container, 'resources'), 'requests')
    for (const [name, limit] of Object.entries(limits)) setDefault(requests, name, limit)
  }
}

/**
 * Defaults the pod-level requests of a pod that has pod-level limits. CPU and memory default to the containers' total
 * request, and any request that is still missing defaults to its limit.
 */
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

/** Adds the default tolerations, which let a pod stay on a not-ready or unreachable node for five minutes. */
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
