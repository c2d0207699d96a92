/** Defaults and validates NetworkPolicies [k8s networking/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { ensureFields, isFields, listAt, setDefault } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { validateSelector } from '../validation/labels.ts'
import { cidr, networkAddress, strictSubnetOf, validatePort } from '../validation/syntax.ts'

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
  validate: validateNetworkPolicy,
}

function validateNetworkPolicy(policy: Field): void {
  validateSelector(policy.get('spec.podSelector'))
  for (const rule of policy.items('spec.ingress', 'spec.egress')) {
    rule.items('ports').forEach(validatePortRange)
    rule.items('from', 'to').forEach(validatePeer)
  }
  const types = policy.items('spec.policyTypes')
  if (types.length > 2) policy.get('spec.policyTypes').invalid('may not specify more than two policyTypes')
  for (const type of types) type.oneOf('Ingress', 'Egress')
}

function validatePortRange(range: Field): void {
  const first = range.get('port')
  const last = range.get('endPort')
  range.get('protocol').oneOf('TCP', 'UDP', 'SCTP')
  range.present('port', 'endPort').forEach(validatePort)
  if (last.number < first.number) last.with(first.value).invalid('must be greater than or equal to `port`')
  if (typeof first.value !== 'number' && last.isSet)
    last.invalid(`may not be specified when \`port\` is ${first.isSet ? 'non-numeric' : 'not specified'}`)
}

function validatePeer(peer: Field): void {
  peer.present('podSelector', 'namespaceSelector').forEach(validateSelector)
  if (peer.keys().length === 0) peer.missing('must specify a peer')
  peer.get('ipBlock').ifSet((block) => {
    block.get('cidr').required()?.is(cidr)
    for (const except of block.items('except')) except.is(strictSubnetOf(block.get('cidr').text))
    for (const range of [block.get('cidr'), ...block.items('except')]) range.onWrite.is(networkAddress)
    if (peer.keys().length > 1) peer.forbidden('may not specify both ipBlock and another peer')
  })
}
