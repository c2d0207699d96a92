/** Builds the initial status of a pod, and defaults and validates status updates. */

import type { StoredObject, Strategy } from '../../../registry/resource-definition.ts'
import { goStruct } from '../../../schema/field-error.ts'
import { at, ensureFields, type Fields, listAt, textAt } from '../../fields.ts'
import type { Field } from '../../validation/field.ts'
import { ipAddress, qualifiedName, subdomain, validateOnePerFamily } from '../../validation/syntax.ts'
import { qosClass } from './qos-class.ts'

const GATED = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'SchedulingGated',
  message: 'Scheduling is blocked due to non-empty scheduling gates',
}

export function initialStatus(pod: StoredObject): Fields {
  const conditions = [{ ...GATED, lastTransitionTime: pod.metadata.creationTimestamp }]
  return {
    phase: 'Pending',
    ...(listAt(pod, 'spec.schedulingGates').length > 0 && { conditions }),
    qosClass: qosClass(pod),
  }
}

export const podStatusStrategy: Strategy = {
  prepareForStatus(pod, old) {
    const status = ensureFields(pod, 'status')
    for (const name of ['qosClass', 'observedGeneration'])
      if (at(old['status'], name)) status[name] ??= at(old['status'], name)
    const listed = textAt(listAt(status, 'podIPs')[0], 'ip')
    const ip = textAt(status, 'podIP', listed)
    if (ip !== '') status['podIP'] = ip
    // An invalid `podIP` that is already stored is not copied to `podIPs`, where it would make this write fail validation.
    const isOldFlaw = ip === at(old, 'status.podIP') && ipAddress(ip).length > 0
    if (ip !== listed && !isOldFlaw) status['podIPs'] = [{ ip }]
  },
  validateStatus,
  validateStatusUpdate(pod, old) {
    if (old.get('status.qosClass').isSet) pod.keeps(old, 'status.qosClass')
    if (old.get('spec.nodeName').isSet && pod.differs(old, 'status.nominatedNodeName'))
      pod.get('status.nominatedNodeName').forbidden('may not be set on pods that are already bound to a node')
    validateRestarts(pod, old)
  },
}

function validateStatus(pod: Field): void {
  const status = pod.get('status')
  const conditions = status.items('conditions')
  for (const condition of conditions) condition.get('Type').with(condition.get('type').text).is(qualifiedName)
  for (const owner of [status, ...conditions])
    owner.get('observedGeneration').atLeast(0, 'must be a non-negative integer')
  status.get('nominatedNodeName').is(subdomain)
  for (const address of status.items('podIPs', 'hostIPs')) address.with(address.get('ip').text).is(ipAddress)
  const first = status.items('hostIPs')[0]?.get('ip')
  if (first?.text !== status.get('hostIP').text) first?.invalid('must be equal to `hostIP`')
  for (const list of pod.present('status.podIPs', 'status.hostIPs')) {
    const addresses = pod.items(list.path).map((address) => address.get('ip').text)
    validateOnePerFamily(list.with(goStruct(addresses.map((IP) => ({ IP })))), addresses)
  }
  const claims = new Set(pod.items('spec.resourceClaims').map((claim) => claim.get('name').text))
  for (const name of pod.items('status.resourceClaimStatuses').map((status) => status.get('name')))
    if (!claims.has(name.text)) name.invalid('must match the name of an entry in `spec.resourceClaims`')
}

/**
 * Rejects a status in which a terminated container starts again although its restart policy forbids that. The check is
 * skipped if any container has `restartPolicyRules`.
 */
function validateRestarts(pod: Field, old: Field): void {
  const containers = pod.items('spec.containers', 'spec.initContainers')
  if (containers.some((container) => container.get('restartPolicyRules').isSet)) return
  const statuses = (owner: Field) => owner.items('status.containerStatuses', 'status.initContainerStatuses')
  const byName = (items: readonly Field[], path: string) =>
    new Map(items.map((item) => [item.get('name').text, item.get(path).value]))
  const exitCodes = byName(statuses(old), 'state.terminated.exitCode')
  const policies = byName(containers, 'restartPolicy')
  for (const status of statuses(pod).filter((one) => !one.get('state.terminated').isSet)) {
    const name = status.get('name').text
    const [exitCode, policy = pod.get('spec.restartPolicy').text] = [exitCodes.get(name), policies.get(name)]
    const isFinal = policy === 'Never' ? exitCode !== undefined : policy === 'OnFailure' && exitCode === 0
    if (isFinal) status.get('state').refuse('may not be transitioned to non-terminated state')
  }
}
