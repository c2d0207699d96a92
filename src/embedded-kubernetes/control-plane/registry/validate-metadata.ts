/** Validates `metadata`, and returns the errors in the same order as kube-apiserver. */
import { ApiError, MAX_CAUSES } from '../errors.ts'
import { forbiddenError, invalidError, requiredError } from '../schema/field-error.ts'
import { equalJson, isObject } from '../schema/json.ts'
import type { FieldError } from '../schema/schema.ts'
import { checkWhere } from '../schema/schema-search.ts'
import { FieldFindings } from './field-findings.ts'
import { nameRuleOf } from './kind-traits.ts'
import { checkGenerateName, checkLabelValue, checkName, checkQualifiedName, finalizerProblems } from './names.ts'
import { readMeta } from './object-meta.ts'
import type { ResourceDefinition, StoredMeta, StoredObject } from './resource-definition.ts'

const ANNOTATIONS_BYTES = 256 * 1024

export function validateMetadata(definition: ResourceDefinition, meta: StoredMeta): FieldError[] {
  // Custom resources and CRDs accept any qualified name as a finalizer.
  const strict = definition.origin === 'builtin' && definition.group !== 'apiextensions.k8s.io'
  return [...checkNames(definition, meta), ...checkCollections(meta, strict)]
}

/** Validates the metadata of `x-kubernetes-embedded-resource` fields. Errors that `old` already has do not block its update. */
export function validateEmbeddedMetadata(
  { schema, resolve }: ResourceDefinition,
  object: StoredObject,
  old?: StoredObject,
): FieldError[] {
  const errors = checkEmbedded(schema(), object, resolve)
  if (errors.length === 0 || old === undefined) return errors
  const known = new Set(checkEmbedded(schema(), old, resolve).map((error) => JSON.stringify(error)))
  return errors.filter((error) => !known.has(JSON.stringify(error)))
}

const checkEmbedded = checkWhere(
  (schema) => schema['x-kubernetes-embedded-resource'] === true,
  (_schema, resource, path) => {
    if (path === '' || !isObject(resource) || !isObject(resource['metadata'])) return []
    return checkEmbeddedMeta(resource['metadata']).map((error) => ({ ...error, field: `${path}.${error.field}` }))
  },
)

/**
 * Validates the metadata of an embedded resource. It needs no name, and because its kind is unknown, any name that is a
 * valid path segment is accepted.
 */
function checkEmbeddedMeta(metadata: object): FieldError[] {
  try {
    const meta = readMeta(structuredClone(metadata), new FieldFindings('Ignore'))
    const { name = '' } = meta
    const names = checkName('path', name).map((text) => invalidError('metadata.name', name, text))
    return [...names, ...checkCollections(meta, false)]
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return [{ reason: 'FieldValueInvalid', field: 'metadata', message: `Invalid value: ${error.message}` }]
  }
}

export function validateLabelling({ labels = {}, annotations = {} }: Partial<StoredMeta>): FieldError[] {
  return [...checkLabels(labels), ...checkAnnotations(annotations)]
}

function checkCollections(meta: Partial<StoredMeta>, strictFinalizers: boolean): FieldError[] {
  return [
    ...validateLabelling(meta),
    ...checkOwners(meta.ownerReferences ?? []),
    ...checkFinalizers(meta.finalizers ?? [], strictFinalizers),
  ]
}

/**
 * Returns the errors that `check` finds in the items. It stops once there are more than a response can list, because
 * checking every item could block other requests.
 */
function findingsOf<T>(items: readonly T[], check: (item: T, index: number) => FieldError[]): FieldError[] {
  const errors: FieldError[] = []
  for (const [index, item] of items.entries()) {
    if (errors.length > MAX_CAUSES) break
    errors.push(...check(item, index))
  }
  return errors
}

function checkNames(definition: ResourceDefinition, meta: StoredMeta): FieldError[] {
  const rule = nameRuleOf(definition)
  const errors: FieldError[] = []
  if (meta.generateName !== undefined) {
    for (const text of checkGenerateName(rule, meta.generateName)) {
      errors.push(invalidError('metadata.generateName', meta.generateName, text))
    }
  }
  if (meta.name === '') return [...errors, requiredError('metadata.name', 'name or generateName is required')]
  for (const text of checkName(rule, meta.name)) errors.push(invalidError('metadata.name', meta.name, text))
  return errors
}

function checkLabels(labels: Readonly<Record<string, string>>): FieldError[] {
  return findingsOf(Object.keys(labels), (key) => {
    const { [key]: value = '' } = labels
    return [
      ...checkQualifiedName(key).map((text) => invalidError('metadata.labels', key, text)),
      ...checkLabelValue(value).map((text) => invalidError('metadata.labels', value, text)),
    ]
  })
}

function checkAnnotations(annotations: Readonly<Record<string, string>>): FieldError[] {
  const errors = findingsOf(Object.keys(annotations), (key) =>
    checkQualifiedName(key.toLowerCase()).map((text) => invalidError('metadata.annotations', key, text)),
  )
  let size = 0
  for (const [key, value] of Object.entries(annotations)) size += Buffer.byteLength(key) + Buffer.byteLength(value)
  if (size > ANNOTATIONS_BYTES) {
    errors.push({
      reason: 'FieldValueTooLong',
      field: 'metadata.annotations',
      message: `Too long: may not be more than ${ANNOTATIONS_BYTES} bytes`,
    })
  }
  return errors
}

const OWNER_FIELDS = ['apiVersion', 'kind', 'name', 'uid'] as const

function checkOwners(owners: NonNullable<StoredMeta['ownerReferences']>): FieldError[] {
  const errors = findingsOf(owners, (owner) =>
    OWNER_FIELDS.filter((field) =>
      field === 'apiVersion' ? !/^([^/]*\/)?[^/]+$/.test(owner[field]) : owner[field] === '',
    ).map((field) => {
      const rule = field === 'apiVersion' ? 'version must not be empty' : 'must not be empty'
      return invalidError(`metadata.ownerReferences.${field}`, owner[field], rule)
    }),
  )
  const event = owners.find(({ apiVersion, kind }) => apiVersion === 'v1' && kind === 'Event')
  if (event !== undefined) {
    const message = `Invalid value: ${JSON.stringify(event)}: /v1, Kind=Event is disallowed from being an owner`
    errors.push({ reason: 'FieldValueInvalid', field: 'metadata.ownerReferences', message })
  }
  const controllers = owners.filter((owner) => owner.controller === true)
  if (controllers.length > 1) {
    const [first, second] = controllers
    const found = `${first?.kind}/${first?.name} and ${second?.kind}/${second?.name}`
    const rule = `Only one reference can have Controller set to true. Found "true" in references for ${found}`
    const message = `Invalid value: ${JSON.stringify(owners)}: ${rule}`
    errors.push({ reason: 'FieldValueInvalid', field: 'metadata.ownerReferences', message })
  }
  return errors
}

function checkFinalizers(finalizers: readonly string[], strict: boolean): FieldError[] {
  return findingsOf(finalizers, (finalizer, index) => {
    const broken = checkQualifiedName(finalizer).map((text) => invalidError('metadata.finalizers', finalizer, text))
    if (broken.length > 0 || !strict) return broken
    return finalizerProblems(finalizer).map((text) => invalidError(`metadata.finalizers[${index}]`, finalizer, text))
  })
}

/**
 * Rejects an object that has both the `orphan` and the `foregroundDeletion` finalizer. This is checked only on writes
 * and not when a copy is loaded, because earlier releases of Kobe stored such objects.
 */
export function validateDeletionFinalizers({ metadata: { finalizers } }: StoredObject): FieldError[] {
  if (!finalizers?.includes('orphan') || !finalizers.includes('foregroundDeletion')) return []
  return [invalidError('metadata.finalizers', finalizers, 'finalizer orphan and foregroundDeletion cannot be both set')]
}

/** Validates the changes that an update makes to `metadata`. */
export function validateMetadataUpdate(meta: StoredMeta, old: StoredMeta): FieldError[] {
  const errors: FieldError[] = []
  if (old.deletionTimestamp !== undefined) {
    const had = new Set(old.finalizers ?? [])
    const added = (meta.finalizers ?? []).filter((finalizer) => !had.has(finalizer))
    if (added.length > 0) {
      const list = added.map((name) => JSON.stringify(name)).join(', ')
      errors.push(
        forbiddenError(
          'metadata.finalizers',
          `no new finalizers can be added if the object is being deleted, found new finalizers []string{${list}}`,
        ),
      )
    }
  }
  if (!equalJson(meta.deletionTimestamp, old.deletionTimestamp)) {
    errors.push(invalidError('metadata.deletionTimestamp', meta.deletionTimestamp, 'field is immutable'))
  }
  return errors
}
