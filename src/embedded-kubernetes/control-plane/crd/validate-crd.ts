/**
 * Validates a CustomResourceDefinition, with errors modelled on kube-apiserver's. The defaults (singular, listKind,
 * conversion) must already be filled in. The metadata rules that all kinds share are checked elsewhere.
 */

import { hasCondition } from '../builtin/fields.ts'
import { childPath, invalidError, notSupportedError, requiredError } from '../schema/field-error.ts'
import { equalJson, isDeeperThan, isObject, type JsonObject, MAX_DEPTH, own } from '../schema/json.ts'
import type { FieldError } from '../schema/schema.ts'
import { subschemas } from '../schema/schema-node.ts'
import { objectAt, schemaOf, specOf, textAt, textsAt, versionsOf } from './crd-spec.ts'
import { checkConversion } from './validate-conversion.ts'
import { checkGroup, checkNames, checkRequiredNames } from './validate-names.ts'
import { checkSharedParts, checkVersions, type Versions } from './validate-versions.ts'

const APPROVAL = 'api-approved.kubernetes.io'
const APPROVAL_FIELD = `metadata.annotations[${APPROVAL}]`
const SEE = 'see https://github.com/kubernetes/enhancements/pull/1111'

type Approval = 'missing' | 'approved' | 'bypassed' | 'invalid'

/** Validates a new CRD, or an update if `old` is given. Returns no errors if it is valid. */
export function validateCrd(crd: unknown, old?: unknown): FieldError[] {
  const spec = specOf(crd)
  return [
    ...(old === undefined ? checkObjectName(crd, spec) : []),
    ...checkSpec(spec, { all: versionsOf(crd), hasKeptSchema: keptSchemas(old) }),
    ...(old === undefined ? [] : checkUnchanged(spec, specOf(old), hasCondition(old, 'Established'))),
    ...checkStatus(crd),
    ...checkApproval(crd, old),
    ...checkPreserve(spec, old),
  ]
}

function checkObjectName(crd: unknown, spec: JsonObject): FieldError[] {
  const metadata = isObject(crd) ? objectAt(crd, 'metadata') : undefined
  const name = textAt(metadata, 'name')
  if (name === `${textAt(objectAt(spec, 'names'), 'plural')}.${textAt(spec, 'group')}`) return []
  return [invalidError('metadata.name', name, 'must be spec.names.plural+"."+spec.group')]
}

const SCOPES = ['Cluster', 'Namespaced']

function keptSchemas(old: unknown): Versions['hasKeptSchema'] {
  const before = versionsOf(old)
  return (version) => {
    const former = before.find((other) => textAt(other, 'name') === textAt(version, 'name'))
    return former !== undefined && equalJson(objectAt(former, 'schema'), objectAt(version, 'schema'))
  }
}

function checkSpec(spec: JsonObject, versions: Versions): FieldError[] {
  const names = objectAt(spec, 'names') ?? {}
  return [
    ...checkGroup(textAt(spec, 'group')),
    ...checkScope(textAt(spec, 'scope')),
    ...checkDefaultsAllowed(spec, versions.all),
    ...checkVersions(versions),
    ...checkRequiredNames(names),
    ...checkNames(names, 'spec.names'),
    ...checkSharedParts(versions),
    ...checkConversion(objectAt(spec, 'conversion'), own(spec, 'preserveUnknownFields') === true),
  ]
}

function checkScope(scope: string): FieldError[] {
  if (scope === '') return [requiredError('spec.scope')]
  return SCOPES.includes(scope) ? [] : [notSupportedError('spec.scope', scope, SCOPES)]
}

/** Rejects schema defaults in a CRD that sets `spec.preserveUnknownFields`. */
function checkDefaultsAllowed(spec: JsonObject, versions: readonly JsonObject[]): FieldError[] {
  if (own(spec, 'preserveUnknownFields') !== true || !versions.some(hasDefaults)) return []
  return [invalidError('spec.preserveUnknownFields', true, 'must be false in order to use defaults in the schema')]
}

function hasDefaults(version: JsonObject): boolean {
  const schema = schemaOf(version)
  return schema !== undefined && !isDeeperThan(schema, MAX_DEPTH) && nodeHasDefaults(schema)
}

function nodeHasDefaults(node: JsonObject): boolean {
  return (own(node, 'default') ?? null) !== null || subschemas(node).some(nodeHasDefaults)
}

const IMMUTABLE = 'field is immutable'

/**
 * Rejects changes to a CRD's immutable fields. Group and plural are immutable because storage keys contain them. Scope
 * and kind become immutable once the CRD is Established, because objects may then exist.
 */
function checkUnchanged(spec: JsonObject, old: JsonObject, established: boolean): FieldError[] {
  const fields = [...(established ? ['scope', 'names.kind'] : []), 'group', 'names.plural']
  return fields.flatMap((field) => {
    const value = read(spec, field)
    const before = read(old, field)
    return equalJson(value, before) ? [] : [invalidError(childPath('spec', field), value, IMMUTABLE)]
  })
}

function read(spec: JsonObject, field: string): unknown {
  const name = field.replace(/^names\./, '')
  return own(name === field ? spec : (objectAt(spec, 'names') ?? {}), name)
}

function checkStatus(crd: unknown): FieldError[] {
  const status = isObject(crd) ? objectAt(crd, 'status') : undefined
  const accepted = objectAt(status, 'acceptedNames')
  // A new CRD has no accepted names yet, because they are set after it is stored.
  const judged = accepted !== undefined && textAt(accepted, 'plural') !== ''
  return [
    ...(judged ? checkNames(accepted, 'status.acceptedNames') : []),
    ...checkStoredVersions(textsAt(status, 'storedVersions'), versionsOf(crd)),
  ]
}

function checkStoredVersions(stored: readonly string[], versions: readonly JsonObject[]): FieldError[] {
  const path = 'status.storedVersions'
  if (stored.length === 0) return [invalidError(path, null, 'must have at least one stored version')]
  const names = new Set(versions.map((version) => textAt(version, 'name')))
  // If several versions are marked for storage, which is an error of its own, the last one is used.
  const last = versions.findLast((version) => own(version, 'storage') === true)
  const unlisted = last === undefined || stored.includes(textAt(last, 'name')) ? [] : [last]
  return [
    ...unlisted.map((version) =>
      invalidError(path, stored, `must have the storage version ${textAt(version, 'name')}`),
    ),
    ...stored.flatMap((name, index) =>
      names.has(name) ? [] : [invalidError(`${path}[${index}]`, name, missingVersion(name))],
    ),
  ]
}

function missingVersion(name: string): string {
  return (
    `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a ` +
    `storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`
  )
}

function checkPreserve(spec: JsonObject, old: unknown): FieldError[] {
  if (own(spec, 'preserveUnknownFields') !== true || own(specOf(old), 'preserveUnknownFields') === true) return []
  const detail =
    'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead'
  return [invalidError('spec.preserveUnknownFields', true, detail)]
}

/**
 * Validates the approval annotation of a CRD in a `k8s.io` or `kubernetes.io` group. An update is accepted if the annotation's state
 * (missing, approved, bypassed or invalid) is the same as in `old`.
 */
function checkApproval(crd: unknown, old: unknown): FieldError[] {
  const group = textAt(specOf(crd), 'group')
  if (!/(^|\.)(k8s|kubernetes)\.io$/.test(group)) return []
  const annotation = annotationOf(crd)
  const approval = approvalOf(annotation)
  if (old !== undefined && approvalOf(annotationOf(old)) === approval) return []
  const need = `protected groups must have approval annotation "${APPROVAL}"`
  if (approval === 'missing') return [requiredError(APPROVAL_FIELD, `${need}, ${SEE}`)]
  if (approval !== 'invalid') return []
  return [
    invalidError(
      APPROVAL_FIELD,
      annotation,
      `${need} with either a URL or a reason starting with "unapproved", ${SEE}`,
    ),
  ]
}

function annotationOf(crd: unknown): string {
  return isObject(crd) ? textAt(objectAt(objectAt(crd, 'metadata'), 'annotations'), APPROVAL) : ''
}

function approvalOf(annotation: string): Approval {
  if (annotation === '') return 'missing'
  if (annotation.startsWith('unapproved')) return 'bypassed'
  return URL.canParse(annotation) && new URL(annotation).host !== '' ? 'approved' : 'invalid'
}
