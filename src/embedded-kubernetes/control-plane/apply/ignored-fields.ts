/**
 * Lists the fields that a writer does not come to own, for each resource and subresource `[k8s GetResetFields]`. An
 * example is `status` in a write to the object itself, which cannot change the status.
 */
import { statusWriteKeepsMetadata, storageName } from '../registry/kind-traits.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { type FieldSet, fieldSetOf } from './field-set.ts'

const SPEC = ['f:spec']
const STATUS = ['f:status']
const METADATA = ['f:metadata']

const MAIN = fieldSetOf([STATUS])
const STATUS_OF_BUILTIN = fieldSetOf([SPEC])
const STATUS_AND_METADATA = fieldSetOf([SPEC, METADATA])

const OTHERS: Readonly<Record<string, FieldSet>> = {
  'deployments.apps/status': fieldSetOf([SPEC, ['f:metadata', 'f:labels']]),
  'pods/ephemeralcontainers': MAIN,
  'pods/resize': MAIN,
  'pods/status': fieldSetOf([SPEC, ['f:metadata', 'f:deletionTimestamp'], ['f:metadata', 'f:ownerReferences']]),
  'certificatesigningrequests.certificates.k8s.io/': fieldSetOf([SPEC, STATUS]),
  'certificatesigningrequests.certificates.k8s.io/status': fieldSetOf([SPEC, ['f:status', 'f:conditions']]),
  'certificatesigningrequests.certificates.k8s.io/approval': fieldSetOf([SPEC, ['f:status', 'f:certificate']]),
}

/** Returns the fields that a write to `subresource` ignores. `subresource` is empty for the object itself. */
export function ignoredFields(definition: ResourceDefinition, subresource: string): FieldSet | undefined {
  const name = storageName(definition)
  const special = OTHERS[`${name}/${subresource}`]
  if (special !== undefined) return special
  if (subresource === 'status') {
    return statusWriteKeepsMetadata(definition) ? STATUS_AND_METADATA : STATUS_OF_BUILTIN
  }
  if (subresource !== '' && subresource !== 'finalize') return undefined
  return definition.subresources.status === true ? MAIN : undefined
}

/** Fields that never have an owner. */
export const UNOWNED = fieldSetOf([
  ['f:apiVersion'],
  ['f:kind'],
  METADATA,
  ...['name', 'namespace', 'creationTimestamp', 'selfLink', 'uid', 'clusterName'].map((name) => [
    ...METADATA,
    `f:${name}`,
  ]),
  ...['generation', 'managedFields', 'resourceVersion'].map((name) => [...METADATA, `f:${name}`]),
])
