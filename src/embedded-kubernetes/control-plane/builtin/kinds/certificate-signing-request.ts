/** Validates CertificateSigningRequests and restricts their updates [k8s certificates/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { cloneJson } from '../../schema/json.ts'
import { listAt, textAt } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { CONDITION_STATES } from '../validation/status.ts'

const DECISIONS = ['Approved', 'Denied']
const FINAL = [...DECISIONS, 'Failed']

export const signingRequestStrategy: Strategy = {
  validate(object) {
    const request = object.get('spec.request')
    if (!Buffer.from(request.text, 'base64').includes('-----BEGIN CERTIFICATE REQUEST-----'))
      request.invalid('PEM block type must be CERTIFICATE REQUEST', null)
  },
  prepareForUpdate(request, old) {
    request['spec'] = cloneJson(old['spec'])
  },
  // Only the `/approval` subresource may change an Approved or Denied condition, so other status writes keep the stored one.
  prepareForStatus(request, old, { subresource }) {
    const conditions = listAt(request, 'status.conditions')
    for (const before of subresource === 'approval' ? [] : listAt(old, 'status.conditions')) {
      const type = textAt(before, 'type')
      const index = DECISIONS.includes(type) ? conditions.findIndex((one) => textAt(one, 'type') === type) : -1
      if (index >= 0) conditions[index] = before
    }
  },
  validateStatus,
  validateStatusUpdate: validateProgress,
}

const has = (request: Field, type: string): boolean =>
  request.items('status.conditions').some((one) => one.get('type').text === type)

function validateStatus(request: Field): void {
  for (const condition of request.items('status.conditions')) {
    condition.get('type').required()
    condition.get('status').oneOf(...(FINAL.includes(condition.get('type').text) ? ['True'] : CONDITION_STATES))
  }
  if (DECISIONS.every((type) => has(request, type)))
    request.get('status.conditions').with('Denied').invalid('Approved and Denied conditions are mutually exclusive')
  const certificate = request.get('status.certificate')
  if (certificate.isSet && !Buffer.from(certificate.text, 'base64').includes('-----BEGIN CERTIFICATE-----'))
    certificate.with('<certificate data>').invalid('must contain at least one CERTIFICATE PEM block')
}

function validateProgress(request: Field, old: Field, subresource: string): void {
  const conditions = request.get('status.conditions')
  for (const type of FINAL.filter((one) => has(old, one) && !has(request, one)))
    conditions.refuse(`updates may not remove a condition of type "${type}"`)
  const added = DECISIONS.find((type) => has(request, type) && !has(old, type))
  if (added && subresource !== 'approval') conditions.refuse(`updates may not add a condition of type "${added}"`)
  if (old.get('status.certificate').isSet && request.differs(old, 'status.certificate'))
    request.get('status.certificate').refuse('updates may not modify existing certificate content')
}
