/** Sources of claims, Secrets of volumes, classes and the objects of CSI drivers. */
import { posix } from 'node:path'
import { type Field, unique, uniqueBy } from '../validation/field.ts'
import { dnsLabel, qualifiedName, subdomain } from '../validation/syntax.ts'
import { textsAt } from './network.ts'

const MAX_PARAMETER_BYTES = 256 * 1024
const SECRETS = ['controllerPublish', 'controllerExpand', 'nodePublish', 'nodeExpand'].map((step) => `${step}SecretRef`)

export function checkClaim(claim: Field): void {
  const spec = claim.get('spec')
  const [source, reference] = [spec.get('dataSource'), spec.get('dataSourceRef')]
  if (source.isSet && reference.isSet && ['apiGroup', 'kind', 'name'].some((name) => source.differs(reference, name)))
    spec.with({}).invalid('must match dataSourceRef')
  if (!spec.get('volumeAttributesClassName').isEmpty) spec.get('volumeAttributesClassName').is(subdomain)
}

/** The annotation that named the class before the field existed may only move into that field. */
export function checkClaimUpdate(claim: Field, old: Field): void {
  const legacyOf = (owner: Field) => owner.get('metadata.annotations').child('volume.beta.kubernetes.io/storage-class')
  const [after, before, name] = [legacyOf(claim), legacyOf(old), 'spec.storageClassName']
  const hasMoved = !after.isSet && !old.get(name).isSet && claim.get(name).value === before.value
  if (after.text !== before.text && !hasMoved) after.invalid('field is immutable')
}

export function checkVolume(volume: Field): void {
  const spec = volume.get('spec')
  const [policy, attributes] = [spec.get('persistentVolumeReclaimPolicy'), spec.get('volumeAttributesClassName')]
  if (policy.text === 'Recycle' && posix.normalize(spec.get('hostPath.path').text) === '/')
    policy.refuse("may not be 'recycle' for a hostPath mount of '/'")
  if (attributes.isSet) attributes.required('an empty string is disallowed')?.is(subdomain)
  for (const secret of spec.get('csi').present(...SECRETS)) {
    secret.get('name').required()?.is(subdomain)
    secret.get('namespace').required()?.is(dnsLabel)
  }
}

function checkParameters(parameters: Field): void {
  parameters.atMostBytes(MAX_PARAMETER_BYTES)
  if (parameters.entry('').isSet) parameters.with('').invalid('field can not be empty.')
}

export function checkStorageClass(storageClass: Field): void {
  checkParameters(storageClass.get('parameters'))
  const seen = new Set<string>()
  for (const term of storageClass.items('allowedTopologies')) {
    const expressions = term.items('matchLabelExpressions')
    for (const expression of expressions) {
      expression.get('key').is(qualifiedName)
      expression.get('values').required()
      unique(expression.items('values'))
    }
    uniqueBy(expressions, 'key')
    const key = JSON.stringify(expressions.map((one) => [one.get('key').text, ...textsAt(one, 'values').sort()]).sort())
    if (seen.has(key)) term.get('matchLabelExpressions').with('').duplicate()
    seen.add(key)
  }
}

export function checkAttributesClass(attributes: Field): void {
  attributes.get('parameters').required('must contain at least one key/value pair')?.ifSet(checkParameters)
}

export function checkDriver(driver: Field): void {
  const requests = driver.items('spec.tokenRequests')
  uniqueBy(requests, 'audience')
  for (const request of requests)
    request.get('expirationSeconds').atLeast(600, 'may not specify a duration less than 10 minutes')
}

export function checkCsiNode(node: Field): void {
  uniqueBy(node.items('spec.drivers'), 'name')
  for (const id of node.items('spec.drivers').map((driver) => driver.get('nodeID')))
    if (id.text.length > 256) id.invalid('must be 256 characters or less')
}

export function checkCapacity(capacity: Field): void {
  capacity.get('storageClassName').is(subdomain)
  capacity.get('capacity').notNegativeAmount()
}
