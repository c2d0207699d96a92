/** Strategies of kinds that need only a few defaults and checks. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { forbiddenError, invalidError } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import type { FieldError } from '../../schema/schema.ts'
import { at, ensureFields, type Fields, fieldsAt, isFields, listAt, numberAt, setDefault, textAt } from '../fields.ts'
import { validateNewEvent } from '../validation/event.ts'
import { errorsOf } from '../validation/field.ts'
import {
  validateEndpointSlice,
  validateEndpoints,
  validateIngress,
  validateIngressClass,
  validateNetworkPolicy,
} from '../validation/networking.ts'
import { validatePodTemplate } from '../validation/pod-spec.ts'
import { validateLimitRange } from '../validation/resources.ts'
import {
  validateClaimSpec,
  validateCsiDriver,
  validatePersistentVolume,
  validateStorageClass,
} from '../validation/storage.ts'
import { dnsLabel } from '../validation/syntax.ts'
import { intOrPercent, labelSelector, notNegative, oneOf, unchanged, validateCounters } from './checks.ts'
import { defaultPodTemplate } from './pod-spec-defaults.ts'

export const podDisruptionBudgetStrategy: Strategy = {
  validateStatus: (budget) => errorsOf(validateCounters, budget),
  validate: (budget) => [
    ...(at(budget, 'spec.minAvailable') !== undefined && at(budget, 'spec.maxUnavailable') !== undefined
      ? [invalidError('spec', budget['spec'], 'minAvailable and maxUnavailable cannot be both set')]
      : []),
    ...['minAvailable', 'maxUnavailable'].flatMap((name) =>
      intOrPercent(at(budget, `spec.${name}`), `spec.${name}`, true),
    ),
    ...labelSelector(at(budget, 'spec.selector'), 'spec.selector'),
    ...oneOf(budget, 'spec.unhealthyPodEvictionPolicy', ['AlwaysAllow', 'IfHealthyBudget']),
  ],
}

/** The timestamps of an Event are always serialized, as null if unset. */
export const eventStrategy: Strategy = {
  defaults(event) {
    for (const name of ['firstTimestamp', 'lastTimestamp', 'eventTime']) setDefault(event, name, null)
  },
  validate(event) {
    // Events about cluster-scoped objects belong in the `default` namespace.
    const { namespace = '' } = event.metadata
    const about = textAt(event, 'involvedObject.namespace')
    if (namespace === (about === '' ? 'default' : about)) return []
    return [invalidError('involvedObject.namespace', about, 'does not match event.namespace')]
  },
}

export const newEventStrategy: Strategy = {
  validate: (event) => errorsOf(validateNewEvent, event),
}

export const leaseStrategy: Strategy = {
  validate(lease) {
    const duration = at(lease, 'spec.leaseDurationSeconds')
    const isBad = typeof duration === 'number' && duration <= 0
    return [
      ...(isBad ? [invalidError('spec.leaseDurationSeconds', duration, 'must be greater than 0')] : []),
      ...notNegative(lease, ['spec.leaseTransitions']),
    ]
  },
}

export const persistentVolumeClaimStrategy: Strategy = {
  prepareForCreate(claim) {
    claim['status'] = { phase: 'Pending' }
  },
  defaults(claim) {
    setDefault(ensureFields(claim, 'spec'), 'volumeMode', 'Filesystem')
    mirrorDataSource(fieldsAt(claim, 'spec'))
  },
  validate: (claim) => errorsOf(validateClaimSpec, claim['spec'], 'spec'),
  validateUpdate: validateClaimUpdate,
}

/** Keeps `dataSource` and `dataSourceRef` in sync. A cross-namespace reference appears only in `dataSourceRef`. */
function mirrorDataSource(spec: Fields): void {
  if (isFields(spec['dataSource'])) setDefault(spec, 'dataSourceRef', { ...spec['dataSource'] })
  const reference = spec['dataSourceRef']
  if (isFields(reference) && reference['namespace'] === undefined) setDefault(spec, 'dataSource', { ...reference })
}

const CLAIM_UPDATE =
  'spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n'

function validateClaimUpdate(claim: StoredObject, old: StoredObject): FieldError[] {
  // The volume and the class of an unbound claim are filled in later.
  const free = ['volumeName', 'resources', 'volumeAttributesClassName', 'storageClassName']
  const fixed = (object: StoredObject): Fields =>
    Object.fromEntries(
      Object.entries(fieldsAt(object, 'spec')).filter(
        ([name]) => !free.includes(name) || (name === 'volumeName' && textAt(old, 'spec.volumeName') !== ''),
      ),
    )
  return equalJson(fixed(claim), fixed(old)) ? [] : [forbiddenError('spec', CLAIM_UPDATE)]
}

export const persistentVolumeStrategy: Strategy = {
  prepareForCreate(volume) {
    volume['status'] = { phase: 'Pending', lastPhaseTransitionTime: volume.metadata.creationTimestamp }
  },
  defaults(volume) {
    const spec = ensureFields(volume, 'spec')
    setDefault(spec, 'persistentVolumeReclaimPolicy', 'Retain')
    setDefault(spec, 'volumeMode', 'Filesystem')
    const hostPath = spec['hostPath']
    if (isFields(hostPath)) setDefault(hostPath, 'type', '')
  },
  validate: (volume) => errorsOf(validatePersistentVolume, volume),
}

export const storageClassStrategy: Strategy = {
  defaults(storageClass) {
    setDefault(storageClass, 'reclaimPolicy', 'Delete')
    setDefault(storageClass, 'volumeBindingMode', 'Immediate')
  },
  validate: (storageClass) => errorsOf(validateStorageClass, storageClass),
  validateUpdate: (next, old) => [
    ...unchanged(next, old, ['provisioner', 'reclaimPolicy', 'volumeBindingMode']),
    ...(equalJson(next['parameters'], old['parameters'])
      ? []
      : [forbiddenError('parameters', 'updates to parameters are forbidden.')]),
  ],
}

export const csiDriverStrategy: Strategy = {
  defaults(driver) {
    const spec = ensureFields(driver, 'spec')
    setDefault(spec, 'attachRequired', true)
    setDefault(spec, 'podInfoOnMount', false)
    setDefault(spec, 'storageCapacity', false)
    setDefault(spec, 'fsGroupPolicy', 'ReadWriteOnceWithFSType')
    setDefault(spec, 'volumeLifecycleModes', ['Persistent'])
    setDefault(spec, 'requiresRepublish', false)
    setDefault(spec, 'seLinuxMount', false)
  },
  validate: (driver) => errorsOf(validateCsiDriver, driver),
}

export const priorityClassStrategy: Strategy = {
  defaults: (priorityClass) => setDefault(priorityClass, 'preemptionPolicy', 'PreemptLowerPriority'),
  validate: ({ metadata, ...priorityClass }) => [
    ...(numberAt(priorityClass, 'value') > 1_000_000_000 && !metadata.name.startsWith('system-')
      ? [forbiddenError('value', 'maximum allowed value of a user defined priority is 1000000000')]
      : []),
    ...oneOf(priorityClass, 'preemptionPolicy', ['PreemptLowerPriority', 'Never']),
  ],
  validateUpdate: (next, old) => [
    ...(next['value'] === old['value'] ? [] : [forbiddenError('value', 'may not be changed in an update.')]),
    ...unchanged(next, old, ['preemptionPolicy'], 'field is immutable'),
  ],
}

export const networkPolicyStrategy: Strategy = {
  defaults(policy) {
    const spec = ensureFields(policy, 'spec')
    setDefault(spec, 'podSelector', {})
    const isEgress = listAt(spec, 'egress').length > 0
    if (listAt(spec, 'policyTypes').length === 0) spec['policyTypes'] = isEgress ? ['Ingress', 'Egress'] : ['Ingress']
    for (const rule of [...listAt(spec, 'ingress'), ...listAt(spec, 'egress')]) {
      for (const port of listAt(rule, 'ports').filter(isFields)) setDefault(port, 'protocol', 'TCP')
    }
  },
  validate: (policy) => errorsOf(validateNetworkPolicy, policy),
}

export const ingressStrategy: Strategy = {
  validate: (ingress) => errorsOf(validateIngress, ingress),
}

export const ingressClassStrategy: Strategy = {
  defaults(ingressClass) {
    const parameters = at(ingressClass, 'spec.parameters')
    if (isFields(parameters)) setDefault(parameters, 'scope', 'Cluster')
  },
  validate: (ingressClass) => errorsOf(validateIngressClass, ingressClass),
  validateUpdate: (next, old) => unchanged(next, old, ['spec.controller']),
}

export const endpointSliceStrategy: Strategy = {
  defaults(slice) {
    for (const port of listAt(slice, 'ports').filter(isFields)) {
      setDefault(port, 'name', '')
      setDefault(port, 'protocol', 'TCP')
    }
  },
  validate: (slice) => errorsOf(validateEndpointSlice, slice),
  validateUpdate: (next, old) => unchanged(next, old, ['addressType']),
}

export const endpointsStrategy: Strategy = {
  validate: (endpoints) => errorsOf(validateEndpoints, endpoints),
  defaults(endpoints) {
    for (const subset of listAt(endpoints, 'subsets')) {
      for (const port of listAt(subset, 'ports').filter(isFields)) setDefault(port, 'protocol', 'TCP')
    }
  },
}

export const limitRangeStrategy: Strategy = {
  validate: (range) => errorsOf(validateLimitRange, range),
  defaults(range) {
    for (const item of listAt(range, 'spec.limits').filter(isFields)) {
      if (item['type'] === 'Container') defaultContainerLimits(item)
    }
  },
}

/** The limit defaults to the maximum. The request defaults to the limit, and then to the minimum. */
function defaultContainerLimits(item: Fields): void {
  const limits: Fields = { ...fieldsAt(item, 'max'), ...fieldsAt(item, 'default') }
  const requests: Fields = { ...fieldsAt(item, 'min'), ...limits, ...fieldsAt(item, 'defaultRequest') }
  if (Object.keys(limits).length > 0) item['default'] = limits
  if (Object.keys(requests).length > 0) item['defaultRequest'] = requests
}

export const revisionStrategy: Strategy = {
  validateUpdate: (next, old) => unchanged(next, old, ['data']),
}

export const podTemplateStrategy: Strategy = {
  defaults: (object) => defaultPodTemplate(object),
  validate: (object) => validatePodTemplate(object['template'], 'template'),
}

export const runtimeClassStrategy: Strategy = {
  validate: (runtime) => errorsOf((field) => field.get('handler').is(dnsLabel), runtime),
  validateUpdate: (next, old) => unchanged(next, old, ['handler']),
}

export const apiServiceStrategy: Strategy = {
  defaults(apiService) {
    const service = at(apiService, 'spec.service')
    if (isFields(service)) setDefault(service, 'port', 443)
  },
}

export const volumeAttributesClassStrategy: Strategy = {
  validateUpdate: (next, old) =>
    ['driverName', 'parameters']
      .filter((name) => !equalJson(next[name], old[name]))
      .map((name) => forbiddenError(name, `updates to ${name} are forbidden.`)),
}

export const resourceClaimStrategy: Strategy = {
  defaults: (claim) => defaultDeviceRequests(at(claim, 'spec')),
}

export const resourceClaimTemplateStrategy: Strategy = {
  defaults: (template) => defaultDeviceRequests(at(template, 'spec.spec')),
}

function defaultDeviceRequests(spec: unknown): void {
  for (const request of listAt(spec, 'devices.requests')) {
    for (const part of [at(request, 'exactly'), ...listAt(request, 'firstAvailable')].filter(isFields)) {
      setDefault(part, 'allocationMode', 'ExactCount')
      if (part['allocationMode'] === 'ExactCount') setDefault(part, 'count', 1)
    }
  }
}
