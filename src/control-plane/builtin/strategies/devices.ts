/** Dynamic resource allocation [k8s resource/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { at, isFields, listAt, setDefault } from '../fields.ts'
import { checking, comparing, type Field } from '../validation/field.ts'
import { prefixedPath } from '../validation/syntax.ts'
import { validateTemplateMetadata } from '../validation/volumes.ts'
import { unchanged } from './checks.ts'

export const resourceClaimStrategy: Strategy = {
  defaults: (claim) => defaultDeviceRequests(at(claim, 'spec')),
  validateCreate: checking((claim) => validateRequests(claim.get('spec'))),
  validateUpdate: (next, old) => unchanged(next, old, ['spec']),
  validateStatus: checking((claim) => {
    if (!claim.get('status.allocation').isSet)
      claim.get('status.reservedFor').forbidden('may not be specified when `allocated` is not set')
    for (const consumer of claim.items('status.reservedFor'))
      for (const name of ['resource', 'name', 'uid']) consumer.get(name).required()
  }),
  validateStatusUpdate: comparing((claim, old) => {
    if ([claim, old].every((one) => one.get('status.allocation').isSet)) claim.keeps(old, 'status.allocation')
  }),
}

export const resourceClaimTemplateStrategy: Strategy = {
  defaults: (template) => defaultDeviceRequests(at(template, 'spec.spec')),
  validate: checking((template) => {
    validateTemplateMetadata(template.get('spec.metadata'))
    validateRequests(template.get('spec.spec'))
  }),
  validateUpdate: (next, old) => unchanged(next, old, ['spec']),
}

function defaultDeviceRequests(spec: unknown): void {
  for (const request of listAt(spec, 'devices.requests')) {
    for (const part of [at(request, 'exactly'), ...listAt(request, 'firstAvailable')].filter(isFields)) {
      setDefault(part, 'allocationMode', 'ExactCount')
      if (part['allocationMode'] === 'ExactCount') setDefault(part, 'count', 1)
    }
  }
}

function validateRequests(spec: Field): void {
  for (const request of spec.items('devices.requests')) {
    requireOne(request, ['exactly', 'firstAvailable'])
    for (const part of [...request.present('exactly'), ...request.items('firstAvailable')]) {
      part.get('allocationMode').oneOf('All', 'ExactCount')
      part.get('count').atLeast(1, 'must be greater than zero')
    }
  }
}

function requireOne(owner: Field, names: readonly string[]): void {
  if (owner.present(...names).length !== 1) owner.missing(`exactly one of ${names.join(', ')} is required`)
}

export const deviceClassStrategy: Strategy = {
  validate: checking((deviceClass) => {
    for (const config of deviceClass.items('spec.config')) config.get('opaque').required()
    deviceClass.get('spec.extendedResourceName').is(prefixedPath)
  }),
}

const NODE_CHOICES = ['nodeName', 'nodeSelector', 'allNodes']

export const resourceSliceStrategy: Strategy = {
  validate: checking((slice) => {
    const spec = slice.get('spec')
    requireOne(spec, [...NODE_CHOICES, 'perDeviceNodeSelection'])
    spec.get('pool.generation').atLeast(0)
    spec.get('pool.resourceSliceCount').atLeast(1, 'must be greater than zero')
    for (const device of spec.items('devices'))
      validateDevice(device, spec.get('perDeviceNodeSelection').value === true)
  }),
  validateUpdate: (next, old) => unchanged(next, old, ['spec.pool.name', 'spec.driver', 'spec.nodeName']),
}

function validateDevice(device: Field, choosesNodes: boolean): void {
  if (choosesNodes) requireOne(device, NODE_CHOICES)
  else if (device.present(...NODE_CHOICES).length > 0)
    device.invalid('may choose its nodes only with perDeviceNodeSelection')
  const pair = ['bindingConditions', 'bindingFailureConditions']
  if (device.present(...pair).length > 0)
    for (const name of pair) device.get(name).required(`${pair.join(' and ')} go together`)
}
