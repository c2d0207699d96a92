/**
 * Checks objects that come from a user's file. They are decoded, defaulted and validated much like a write, because the
 * server's code relies on the shape of stored objects. Admission is left out, because the administrator who sends them
 * can switch it off.
 */

import type { Steps } from '../../../base/steps.ts'
import { readManagedFields } from '../apply/managed-fields.ts'
import { textAt } from '../builtin/fields.ts'
import { builtinResources } from '../builtin/index.ts'
import { errorsOnLoad } from '../builtin/validation/field.ts'
import { definitionsOfCrd } from '../crd/definitions.ts'
import { validateCrd } from '../crd/validate-crd.ts'
import { ApiError, badRequest, invalid, tooLarge } from '../errors.ts'
import { BODY_LIMIT_BYTES, jsonSteps, SyntaxProblem } from '../handlers/read-body.ts'
import { MARKER } from '../initial-objects.ts'
import { CRD_RESOURCE } from '../registry/crd-conditions.ts'
import { withCrdStrategy } from '../registry/crd-strategy.ts'
import { decodeObject, fillDefaults } from '../registry/decode-object.ts'
import { FieldFindings } from '../registry/field-findings.ts'
import { sentOwners } from '../registry/field-owners.ts'
import { Registry } from '../registry/registry.ts'
import {
  apiVersionOf,
  type ResourceDefinition,
  type StoredMeta,
  type StoredObject,
} from '../registry/resource-definition.ts'
import { validateMetadata } from '../registry/validate-metadata.ts'
import type { FieldError } from '../schema/schema.ts'
import { keyOf } from '../store/entry.ts'
import { objectText } from '../store/object-text.ts'
import type { PersistedRow } from '../store/persistence.ts'

/**
 * The maximum length of one object's JSON. It is twice the limit for a request body, because the server adds defaults
 * and managed fields to what it receives.
 */
const MAX_OBJECT_LENGTH = 2 * BODY_LIMIT_BYTES
const UID = /^[\da-f-]{36}$/
/**
 * Matches the `plural.group` name of a custom resource. The group of a CRD must contain a dot, which excludes the
 * records that the server stores for its own use.
 */
const CUSTOM_RESOURCE = /^([a-z\d-]+)\.([a-z\d-]+\.[a-z\d.-]+)$/

const builtin = new Registry(builtinResources())

/**
 * Validates the rows and returns them as they are to be stored.
 * @throws ApiError 422, which names the first object that is refused.
 */
export function* checkRows(
  rows: Iterable<PersistedRow>,
  revision: number,
  limitBytes = Number.POSITIVE_INFINITY,
): Steps<PersistedRow[]> {
  const checked: PersistedRow[] = []
  const taken = new Set<string>()
  let size = 0
  for (const row of rows) {
    const name = `${row.resource} ${row.key}`
    try {
      const object = yield* checkRow(row, revision)
      if (taken.has(name) || taken.has(object.metadata.uid)) throw badRequest('its name or UID is used twice')
      taken.add(name).add(object.metadata.uid)
      const text = objectText(object)
      // The size is counted after defaulting, which can make an object much larger than it was sent.
      size += text.length
      if (size > limitBytes) throw badRequest('the cluster has no room for it')
      checked.push({ ...row, text })
    } catch (error) {
      throw refusal(name, error)
    }
  }
  return checked
}

function refusal(name: string, error: unknown): unknown {
  if (!(error instanceof ApiError)) return error
  // The message of a syntax error is not passed on, because it quotes the text, which may be that of a Secret.
  return new ApiError(422, 'Invalid', `${name}: ${error instanceof SyntaxProblem ? 'it is not JSON' : error.message}`)
}

function* checkRow(row: PersistedRow, lastRevision: number): Steps<StoredObject> {
  if (row.text.length > MAX_OBJECT_LENGTH) throw tooLarge(MAX_OBJECT_LENGTH)
  if (!Number.isInteger(row.revision) || row.revision < 1 || row.revision > lastRevision)
    throw badRequest('its revision is out of range')
  const body = yield* jsonSteps(row.text)
  const definition = definitionOf(row, body)
  // Unknown fields are an error here, so that a field from a newer Kubernetes version is not silently dropped.
  const findings = new FieldFindings('Strict')
  const { meta, fields, errors } = yield* decodeObject(definition, body, findings)
  findings.refuse('')
  const object = {
    apiVersion: apiVersionOf(definition.group, definition.version),
    kind: definition.kind,
    metadata: { ...identityOf(row, definition, meta), ...ownersOf(body) },
    ...fields,
  }
  fillDefaults(definition, object)
  const found = [...validateMetadata(definition, object.metadata), ...errorsOf(row, definition, object, errors)]
  if (found.length > 0) throw invalid(definition, object.metadata.name, found)
  return object
}

function identityOf(
  { key, revision }: PersistedRow,
  { namespaced }: ResourceDefinition,
  meta: Partial<StoredMeta>,
): StoredMeta {
  const { name = '', namespace, uid = '', creationTimestamp } = meta
  if (keyOf(namespace, name) !== key || namespaced !== (namespace !== undefined) || namespace?.includes('/'))
    throw badRequest('its metadata has another name or namespace')
  if (!UID.test(uid) || creationTimestamp === undefined) throw badRequest('it has no valid UID or creation time')
  return { ...meta, name, uid, resourceVersion: String(revision), creationTimestamp }
}

function ownersOf(body: unknown): Pick<StoredMeta, 'managedFields'> {
  const managedFields = sentOwners(body)
  if (readManagedFields(managedFields, 'sent') === undefined) throw badRequest('its managedFields are malformed')
  return Array.isArray(managedFields) ? { managedFields } : {}
}

function errorsOf(
  { resource }: PersistedRow,
  { strategy }: ResourceDefinition,
  object: StoredObject,
  ofSchema: readonly FieldError[],
): FieldError[] {
  return [...ofSchema, ...(resource === CRD_RESOURCE ? validateCrd(object) : errorsOnLoad(strategy?.validate, object))]
}

/**
 * Returns the definition against which a row is checked. A custom resource gets one without a schema, because the
 * object may be older than its CRD's schema or may have outlived the CRD.
 */
function definitionOf({ resource, key }: PersistedRow, body: unknown): ResourceDefinition {
  const known = builtin.findStored(resource)
  // Events skip the validation rules of their kind, because the core API and `events.k8s.io` both write them, with different rules.
  if (known?.kind === 'Event') return { ...known, strategy: { ...known.strategy, validate: () => undefined } }
  if (known?.verbs.includes('create'))
    return resource === CRD_RESOURCE ? withCrdStrategy(known, () => ({ validateCrd, definitionsOfCrd })) : known
  const [, plural, group] =
    resource === MARKER.resource ? ['', ...resource.split('.')] : (CUSTOM_RESOURCE.exec(resource) ?? [])
  const [custom] = definitionsOfCrd({
    spec: {
      group,
      names: { plural, kind: textAt(body, 'kind') },
      scope: key.includes('/') ? 'Namespaced' : 'Cluster',
      preserveUnknownFields: true,
      versions: [{ name: textAt(body, 'apiVersion').split('/')[1], served: true }],
    },
  })
  if (group === undefined || custom === undefined) throw badRequest('the API does not serve this resource')
  return custom
}
