/** Defaults and validates ResourceClaims and ResourceClaimTemplates [k8s resource/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { at, isFields, listAt, setDefault } from '../fields.ts'
import { type Field, immutable } from '../validation/field.ts'
import { validateTemplateMetadata } from './pod/volumes.ts'

export const resourceClaimStrategy: Strategy = {
  defaults: (claim) => defaultDeviceRequests(at(claim, 'spec')),
  validateCreate: (claim) => validateRequests(claim.get('spec')),
  validateUpdate: immutable('spec'),
  validateStatus(claim) {
    if (!claim.get('status.allocation').isSet)
      claim.get('status.reservedFor').forbidden('may not be specified when `allocated` is not set')
    for (const consumer of claim.items('status.reservedFor'))
      for (const name of ['resource', 'name', 'uid']) consumer.get(name).required()
  },
  validateStatusUpdate(claim, old) {
    if ([claim, old].every((one) => one.get('status.allocation').isSet)) claim.keeps(old, 'status.allocation')
  },
}

export const resourceClaimTemplateStrategy: Strategy = {
  defaults: (template) => defaultDeviceRequests(at(template, 'spec.spec')),
  validate(template) {
    validateTemplateMetadata(template.get('spec.metadata'))
    validateRequests(template.get('spec.spec'))
  },
  validateUpdate: immutable('spec'),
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

export function requireOne(owner: Field, names: readonly string[]): void {
  if (owner.present(...names).length !== 1) owner.missing(`exactly one of ${names.join(', ')} is required`)
}
