/** Strategies of kinds that need only a few defaults and checks. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { forbiddenError, invalidError } from '../../schema/field-error.ts'
import { at, ensureFields, type Fields, fieldsAt, isFields, listAt, numberAt, setDefault, textAt } from '../fields.ts'
import { validateEventUpdate, validateNewEvent, validateReporter } from '../validation/event.ts'
import { checking, comparing, errorsOf, type Field, IMMUTABLE } from '../validation/field.ts'
import {
  validateEndpointSlice,
  validateEndpoints,
  validateIngress,
  validateIngressClass,
  validateNetworkPolicy,
} from '../validation/networking.ts'
import { validatePodTemplate } from '../validation/pod-spec.ts'
import { validateLimitRange } from '../validation/resources.ts'
import { CONDITION_STATES, validateConditions, validateCounters, validateLoadBalancer } from '../validation/status.ts'
import { cidr, dnsLabel } from '../validation/syntax.ts'
import { intOrPercent, labelSelector, notNegative, oneOf, unchanged } from './checks.ts'
import { defaultPodTemplate } from './pod-spec-defaults.ts'

export const podDisruptionBudgetStrategy: Strategy = {
  validateStatus: checking((budget) => {
    validateConditions(budget)
    validateCounters(budget, 'observedGeneration')
  }),
  validate: (budget) => [
    ...(at(budget, 'spec.minAvailable') !== undefined && at(budget, 'spec.maxUnavailable') !== undefined
      ? errorsOf(refuseBothBounds, budget['spec'], 'spec')
      : []),
    ...['minAvailable', 'maxUnavailable'].flatMap((name) =>
      intOrPercent(at(budget, `spec.${name}`), `spec.${name}`, true),
    ),
    ...labelSelector(at(budget, 'spec.selector'), 'spec.selector'),
    ...oneOf(budget, 'spec.unhealthyPodEvictionPolicy', ['AlwaysAllow', 'IfHealthyBudget']),
  ],
}

function refuseBothBounds(spec: Field): void {
  spec
    .asStruct('MinAvailable', 'Selector', 'MaxUnavailable', 'UnhealthyPodEvictionPolicy')
    .invalid('minAvailable and maxUnavailable cannot be both set')
}

/** The timestamps of an Event are always serialized, as null if unset. */
export const eventStrategy: Strategy = {
  defaults(event) {
    for (const name of ['firstTimestamp', 'lastTimestamp', 'eventTime']) setDefault(event, name, null)
  },
  validate(event) {
    const missing = errorsOf(validateReporter, event)
    // Events about cluster-scoped objects belong in the `default` namespace. Those with an `eventTime` have more choice.
    const { namespace = '' } = event.metadata
    const about = textAt(event, 'involvedObject.namespace')
    const isFree = at(event, 'eventTime') && (about !== '' || namespace === 'kube-system')
    if (isFree || namespace === (about === '' ? 'default' : about)) return missing
    return [...missing, invalidError('involvedObject.namespace', about, 'does not match event.namespace')]
  },
}

export const newEventStrategy: Strategy = {
  defaults(event) {
    for (const name of ['deprecatedFirstTimestamp', 'deprecatedLastTimestamp']) setDefault(event, name, null)
  },
  validate: (event) => errorsOf(validateNewEvent, event),
  validateUpdate: comparing(validateEventUpdate),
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
  validateStatus: checking(validateLoadBalancer),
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
    setDefault(ensureFields(range, 'spec'), 'limits', null)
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
  validate: (revision) => notNegative(revision, ['revision']),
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
  validate: checking(validateApiService),
  validateStatus: checking((apiService) => {
    for (const condition of apiService.items('status.conditions')) condition.get('status').oneOf(...CONDITION_STATES)
  }),
}

function validateApiService(apiService: Field): void {
  const [name, spec] = [apiService.get('metadata.name'), apiService.get('spec')]
  const [group, version] = [spec.get('group'), spec.get('version')]
  if (name.text !== `${version.text}.${group.text}`)
    name.invalid(`must be \`spec.version+"."+spec.group\`: "${version.text}.${group.text}"`)
  if (version.text !== 'v1') group.required('only v1 may have an empty group')
  version.required()?.is(dnsLabel)
  spec.get('groupPriorityMinimum').between(1, 20_000)
  spec.get('versionPriority').between(1, 1000)
  if (spec.get('service').isSet) return
  for (const field of spec.present('caBundle', 'insecureSkipTLSVerify')) field.invalid('may not be set for a local API')
}

export const ipAddressStrategy: Strategy = {
  validateUpdate: (next, old) => unchanged(next, old, ['spec.parentRef']),
}

export const serviceCidrStrategy: Strategy = {
  validate: checking((range) => {
    range.get('spec.cidrs').required('at least one CIDR required')
    for (const item of range.items('spec.cidrs')) item.is(cidr)
  }),
  // A range of the other family may be added.
  validateUpdate: comparing((range, old) => {
    const [after, before] = [range.items('spec.cidrs'), old.items('spec.cidrs')]
    if (after.length < before.length) range.keeps(old, 'spec.cidrs')
    for (const [index, { text }] of before.entries()) if (after[index]?.text !== text) after[index]?.invalid(IMMUTABLE)
  }),
}
