/** Validates ResourceSlices [k8s resource/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { type Field, immutable } from '../validation/field.ts'
import { requireOne } from './resource-claim.ts'

const NODE_CHOICES = ['nodeName', 'nodeSelector', 'allNodes']

export const resourceSliceStrategy: Strategy = {
  validate(slice) {
    const spec = slice.get('spec')
    requireOne(spec, [...NODE_CHOICES, 'perDeviceNodeSelection'])
    spec.get('pool.generation').atLeast(0)
    spec.get('pool.resourceSliceCount').atLeast(1, 'must be greater than zero')
    for (const device of spec.items('devices'))
      validateDevice(device, spec.get('perDeviceNodeSelection').value === true)
  },
  validateUpdate: immutable('spec.pool.name', 'spec.driver', 'spec.nodeName'),
}

function validateDevice(device: Field, choosesNodes: boolean): void {
  if (choosesNodes) requireOne(device, NODE_CHOICES)
  else if (device.present(...NODE_CHOICES).length > 0)
    device.invalid('may choose its nodes only with perDeviceNodeSelection')
  const pair = ['bindingConditions', 'bindingFailureConditions']
  if (device.present(...pair).length > 0)
    for (const name of pair) device.get(name).required(`${pair.join(' and ')} go together`)
}
