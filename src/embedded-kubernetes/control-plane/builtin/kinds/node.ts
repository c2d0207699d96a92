/** Defaults and validates Nodes [k8s core/v1]. */

import type { StoredObject, Strategy } from '../../registry/resource-definition.ts'
import { goStruct } from '../../schema/field-error.ts'
import { ensureFields, isFields, listAt, setDefault, textAt } from '../fields.ts'
import { type Field, unique } from '../validation/field.ts'
import { validateLabels } from '../validation/labels.ts'
import { validateAmount } from '../validation/resources.ts'
import { cidr, matching, validateOnePerFamily } from '../validation/syntax.ts'

export const nodeStrategy: Strategy = {
  defaults(node) {
    const status = ensureFields(node, 'status')
    const capacity = status['capacity']
    if (isFields(capacity)) setDefault(status, 'allocatable', { ...capacity })
    defaultPodRanges(node)
  },
  validate(node) {
    // kube-apiserver reports errors in `spec.taints` under the path `metadata.taints`.
    validateTaints(node.get('metadata').with(node.get('spec').value).items('taints'))
    for (const range of node.items('spec.podCIDRs')) range.is(cidr)
    validateOnePerFamily(node.onWrite.get('spec.podCIDRs'), node.texts('spec.podCIDRs'), 'CIDR for each IP family')
    validateNodeAmounts(node.onWrite)
  },
  validateUpdate(node, old) {
    node.keeps(old, 'spec.externalID')
    const spec = node.get('spec')
    const before = old.get('spec')
    for (const [name, reported] of Object.entries({ podCIDR: 'podCIDRs', providerID: 'providerID' }))
      if (!before.get(name).isEmpty && spec.differs(before, name))
        spec.get(reported).refuse(`node updates may not change ${name} except from "" to valid`)
  },
  validateStatus(node) {
    for (const feature of node.items('status.declaredFeatures'))
      feature.is(matching([/^[A-Z]/, 'must start with a capital letter']))
    validateNodeAmounts(node)
    unique(node.items('status.addresses').map((address) => address.asStruct('Type', 'Address')))
  },
}

/** Keeps `podCIDR` equal to the first entry of `podCIDRs`, because they are the same field in kube-apiserver's internal type. */
function defaultPodRanges(node: StoredObject): void {
  const spec = ensureFields(node, 'spec')
  const [first] = listAt(spec, 'podCIDRs')
  const one = textAt(spec, 'podCIDR')
  if (one !== '' && first !== one) spec['podCIDRs'] = [one]
  if (one === '' && first !== undefined) spec['podCIDR'] = first
}

function validateTaints(taints: readonly Field[]): void {
  const seen = new Set<string>()
  for (const taint of taints) {
    const [Key = '', Value, Effect] = ['key', 'value', 'effect'].map((name) => taint.get(name).text)
    validateLabels(taint.get('key').with({ [Key]: Value }))
    taint.get('effect').or('').oneOf('NoSchedule', 'PreferNoSchedule', 'NoExecute')
    const shown = taint.with(goStruct({ Key, Value, Effect, TimeAdded: taint.get('timeAdded').value }))
    if (seen.has(`${Key}:${Effect}`)) shown.onWrite.duplicate('taints must be unique by key and effect pair')
    seen.add(`${Key}:${Effect}`)
  }
}

function validateNodeAmounts(node: Field): void {
  for (const amounts of node.present('status.capacity', 'status.allocatable'))
    for (const name of amounts.keys()) validateAmount(amounts.child(name), name)
}
