/**
 * Creates an object in these steps: decode, set the namespace, default, run mutating admission, validate, run
 * validating admission, and store. Errors are found in the same order as in kube-apiserver.
 */

import { randomUUID } from 'node:crypto'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type Steps, step } from '../../../base/steps.ts'
import { errorsOf } from '../builtin/validation/field.ts'
import { validateRules } from '../cel/load.ts'
import { ApiError, alreadyExists, forbidden, invalid, noSuchPath } from '../errors.ts'
import { conforms } from '../schema/conforms.ts'
import type { FieldError } from '../schema/schema.ts'
import { validateInSteps } from '../schema/validate.ts'
import { validateStatusUpdate, validateUpdate } from '../schema/validate-update.ts'
import { keyOf } from '../store/entry.ts'
import { formatTime, type WriteCore } from './core.ts'
import { CRD_RESOURCE } from './crd-conditions.ts'
import { cannotBeHandled, type DecodedObject, decodeObject, fillDefaults } from './decode-object.ts'
import { isNewEvent } from './event-versions.ts'
import { FieldFindings } from './field-findings.ts'
import { sentOwners, setOwners } from './field-owners.ts'
import { countsGenerations, keepsStatusOnCreate, storageName } from './kind-traits.ts'
import { refuseOtherPrecision } from './micro-times.ts'
import { generateName } from './names.ts'
import { admitToNamespace } from './namespace-admission.ts'
import type { ResourceDefinition, StoredMeta, StoredObject } from './resource-definition.ts'
import { apiVersionOf } from './resource-definition.ts'
import { prepareToStore } from './storable-size.ts'
import { validateDeletionFinalizers, validateEmbeddedMetadata, validateMetadata } from './validate-metadata.ts'
import { markWritten, writtenView } from './view.ts'
import { toStoredForm } from './webhook-conversion.ts'
import { admitValid, changeOf, orderMeta, placeInNamespace, type WriteRequest, type Written } from './write-request.ts'

const NAME_ATTEMPTS = 8

/**
 * @throws ApiError if the request is refused, for example with 400 for a malformed body, 409 for a name that is taken
 * or 422 for an invalid object.
 * @throws StoreError if the object cannot be stored.
 */
export function* createObject(core: WriteCore, request: WriteRequest, body: unknown): Steps<Written> {
  const { definition, findings } = request
  const sent = yield* decodeObject(definition, body, findings)
  refuseOtherPrecision(definition, sent.fields)
  findings.refuse(cannotBeHandled(definition))
  const namespace = placeInNamespace(request, sent.meta)
  if (namespace !== undefined) admitToNamespace(core, definition, namespace, sent.meta.name ?? '')
  refuseWhileTerminating(core, definition, sent.meta.name)
  const { incoming, object } = yield* prepareObject(core, request, { incoming: sent, body, namespace })
  const errors = [
    ...(yield* step(validateMetadata(definition, object.metadata))),
    ...validateDeletionFinalizers(object),
    ...withDecodingErrors(incoming, yield* validateObject(definition, object)),
    ...errorsOf(definition.strategy?.validateCreate, object),
  ]
  if (errors.length > 0)
    throw invalid(isNewEvent(definition) ? { group: '', kind: 'Event' } : definition, object.metadata.name, errors)
  // kube-apiserver rejects a resourceVersion on a new object only in its storage layer, so a dry run with one succeeds.
  if (incoming.meta.resourceVersion !== undefined && !request.dryRun) {
    throw new ApiError(500, '', 'resourceVersion should not be set on objects to be created')
  }
  const commit = yield* admitValid(core, request, object)
  const stored = yield* toStoredForm(core, definition, object)
  if (!request.dryRun) yield* prepareToStore(definition, stored)
  commit()
  return storeNew(core, request, { incoming, object }, stored)
}

/**
 * Adds the schema errors from decoding to the validation errors. If both report the same field, only the validation
 * error is kept, because its message is better.
 */
export function withDecodingErrors(incoming: DecodedObject, errors: readonly FieldError[]): FieldError[] {
  const named = new Set(errors.map(({ field }) => field))
  return [...incoming.errors.filter(({ field }) => !named.has(field)), ...errors]
}

/** Refuses to create a custom resource while its CRD is being deleted. */
function refuseWhileTerminating(core: WriteCore, definition: ResourceDefinition, name = ''): void {
  if (definition.origin !== 'custom') return
  const crd = core.store.get(CRD_RESOURCE, storageName(definition))
  if (crd === undefined) throw noSuchPath()
  if (crd.object.metadata.deletionTimestamp !== undefined) {
    throw forbidden(definition, name, 'create not allowed while custom resource definition is terminating')
  }
}

interface NewObject {
  readonly incoming: DecodedObject
  readonly body: unknown
  readonly namespace: string | undefined
}

export interface Prepared {
  readonly incoming: DecodedObject
  readonly object: StoredObject
}

function* prepareObject(
  core: WriteCore,
  request: WriteRequest,
  { incoming, body, namespace }: NewObject,
): Steps<Prepared> {
  const { definition, owners } = request
  const first = defaulted(core, definition, incoming, namespace)
  yield
  if (owners !== undefined) setOwners(first, yield* owners({ next: first, sent: sentOwners(body) }))
  const prepared = yield* mutate(core, request, { incoming, object: first })
  // Field ownership was computed after defaulting and before this point. So the client owns defaulted fields, and
  // fields that admission or the server adds have no owner.
  if (definition.strategy?.prepareForCreate === undefined) return prepared
  definition.strategy.prepareForCreate(prepared.object)
  fillDefaults(definition, prepared.object)
  return prepared
}

function defaulted(
  core: WriteCore,
  definition: ResourceDefinition,
  incoming: DecodedObject,
  namespace: string | undefined,
): StoredObject {
  const object: StoredObject = {
    apiVersion: apiVersionOf(definition.group, definition.version),
    kind: definition.kind,
    metadata: newMeta(core, definition, incoming, namespace),
    ...incoming.fields,
  }
  if (definition.subresources.status === true && !keepsStatusOnCreate(definition)) {
    if (definition.origin === 'custom') delete object['status']
    else object['status'] = {}
  }
  fillDefaults(definition, object)
  return object
}

function* mutate(core: WriteCore, request: WriteRequest, prepared: Prepared): Steps<Prepared> {
  const { definition, caller } = request
  if (!caller?.chain.concerns(changeOf(definition, caller, prepared.object), 'mutate')) return prepared
  definition.strategy?.prepareForAdmission?.(prepared.object)
  fillDefaults(definition, prepared.object)
  const shown = asSent(prepared)
  const mutated = yield* caller.chain.mutate(caller, changeOf(definition, caller, shown))
  if (mutated === shown) return prepared
  const incoming = yield* decodeObject(definition, mutated, new FieldFindings('Ignore'))
  const object = defaulted(core, definition, incoming, placeInNamespace(request, incoming.meta))
  setOwners(object, prepared.object.metadata.managedFields)
  return { incoming, object }
}

/**
 * Returns the object as mutating admission sees it: with the status that the client sent, and without the metadata that
 * the server fills in.
 */
function asSent({ incoming, object }: Prepared): StoredObject {
  const {
    name: _name,
    uid: _uid,
    resourceVersion: _version,
    generation: _generation,
    creationTimestamp: _time,
    ...meta
  } = object.metadata
  const { name, resourceVersion, generation } = incoming.meta
  const { status } = incoming.fields
  const metadata = {
    ...omitUndefined<Partial<StoredMeta>>({ name, resourceVersion, generation }),
    ...meta,
  } as StoredMeta
  return { ...object, metadata, ...(status === undefined ? {} : { status }) }
}

function newMeta(
  core: WriteCore,
  definition: ResourceDefinition,
  incoming: DecodedObject,
  namespace: string | undefined,
): StoredMeta {
  const { deletionTimestamp: _gone, deletionGracePeriodSeconds: _grace, namespace: _other, ...meta } = incoming.meta
  return orderMeta({
    ...meta,
    name: meta.name ?? nameFrom(meta.generateName),
    ...(namespace === undefined ? {} : { namespace }),
    uid: randomUUID(),
    resourceVersion: '',
    ...generationOnCreate(definition),
    creationTimestamp: formatTime(core.now()),
  })
}

function generationOnCreate(definition: ResourceDefinition): { generation?: number } {
  return countsGenerations(definition) ? { generation: 1 } : {}
}

function nameFrom(prefix: string | undefined): string {
  return prefix === undefined ? '' : generateName(prefix)
}

interface Validation {
  /** The object that an update replaces. Existing errors in unchanged fields are tolerated. */
  readonly old?: StoredObject | undefined
  readonly isStatus?: boolean
  /** Errors that the caller found earlier, in fields that defaulting has since removed. */
  readonly found?: readonly FieldError[]
}

export function* validateObject(
  definition: ResourceDefinition,
  object: StoredObject,
  validation: Validation = {},
): Steps<FieldError[]> {
  const custom = yield* validateCustom(definition, object, validation)
  return yield* step([...custom, ...errorsOf(definition.strategy?.validate, object)])
}

/**
 * Validates a custom resource against its CRD's schema and rules. Returns no errors for a built-in kind, which was
 * checked against its schema when it was decoded.
 */
function* validateCustom(
  definition: ResourceDefinition,
  object: StoredObject,
  { old, isStatus, found = [] }: Validation,
): Steps<FieldError[]> {
  const { origin, schema, resolve } = definition
  if (origin === 'builtin') return []
  if (yield* step(conforms(schema(), object, old)))
    return [...found, ...(yield* validateRules(schema(), object, found, old))]
  const own =
    old === undefined
      ? yield* validateInSteps(schema(), object, resolve)
      : (isStatus ? validateStatusUpdate : validateUpdate)(schema(), object, old, resolve)
  yield
  const named = new Set(found.map(({ field }) => field))
  const errors = [...found, ...own.filter(({ field }) => !named.has(field))]
  const embedded = validateEmbeddedMetadata(definition, object, old)
  return [...errors, ...embedded, ...(yield* validateRules(schema(), object, errors, old))]
}

function storeNew(core: WriteCore, request: WriteRequest, prepared: Prepared, stored: StoredObject): Written {
  const { definition, dryRun } = request
  const { object } = prepared
  const storage = storageName(definition)
  const key = freeKey(core, storage, definition, prepared)
  if (dryRun) return { object, changed: true }
  stored.metadata.name = object.metadata.name
  markWritten(definition, object)
  const entry = core.store.putWithinLimit(storage, key, stored, undefined)
  return { object: writtenView(definition, entry, object), entry, changed: true }
}

function taken(definition: ResourceDefinition, { name, deletionTimestamp }: StoredMeta): ApiError {
  const error = alreadyExists(definition, name)
  if (deletionTimestamp === undefined) return error
  const details = error.details === undefined ? {} : { details: error.details }
  return new ApiError(409, 'AlreadyExists', `object is being deleted: ${error.message}`, details)
}

/** Returns a free storage key. A name that is taken is generated again only if the request had no name. */
function freeKey(core: WriteCore, storage: string, definition: ResourceDefinition, prepared: Prepared): string {
  const meta = prepared.object.metadata
  const generated = prepared.incoming.meta.name === undefined
  for (let attempt = 1; ; attempt += 1) {
    const key = keyOf(meta.namespace, meta.name)
    const holder = core.store.get(storage, key)
    if (holder === undefined) return key
    if (!generated || attempt >= NAME_ATTEMPTS) throw taken(definition, holder.object.metadata)
    meta.name = generateName(meta.generateName ?? '')
  }
}
