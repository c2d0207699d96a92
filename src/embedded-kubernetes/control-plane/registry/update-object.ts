/** Replaces an object or its status, for a PUT or with the result of a PATCH. */

import { type Steps, step } from '../../../base/steps.ts'
import { ApiError, invalid, notFound } from '../errors.ts'
import { invalidError } from '../schema/field-error.ts'
import { asObject, canonicalJson, cloneJson, equalJson } from '../schema/json.ts'
import type { Entry } from '../store/entry.ts'
import { checkIdentity, checkName, wrongUid } from './check-identity.ts'
import { formatTime, type WriteCore } from './core.ts'
import { createObject, type Prepared } from './create-object.ts'
import { cannotBeHandled, type DecodedObject, decodeObject, fillDefaults } from './decode-object.ts'
import { isReadyToGo } from './delete-object.ts'
import { FieldFindings } from './field-findings.ts'
import { keepTimes, sentOwners, setOwners } from './field-owners.ts'
import { countsGenerations, isCreatedByUpdate, statusWriteKeepsMetadata, storageName } from './kind-traits.ts'
import { refuseOtherPrecision } from './micro-times.ts'
import type { ResourceDefinition, StoredMeta, StoredObject } from './resource-definition.ts'
import { apiVersionOf } from './resource-definition.ts'
import { prepareToStore, refuseGrowth } from './storable-size.ts'
import { type UpdateTarget, validateChange } from './validate-change.ts'
import { liveObject, markWritten, toStorageVersion, writtenView } from './view.ts'
import { prepareViews, toStoredForm } from './webhook-conversion.ts'
import { admitValid, changeOf, orderMeta, placeInNamespace, type WriteRequest, type Written } from './write-request.ts'

export interface UpdateRequest extends WriteRequest {
  /** The stored object from which `body` was computed. */
  readonly current: Entry
  readonly target: UpdateTarget
  /**
   * Whether the body is the result of a patch. A patch may omit fields that a PUT requires. It also fails with 422 in
   * some cases where a PUT fails with 400 or 409.
   */
  readonly isPatch: boolean
  /** Formats the patch for validation errors. By default, they show the patched object. */
  readonly printPatch?: () => string
}

/**
 * @throws ApiError 400 if the body is malformed, 409 if it conflicts with the stored object, and 422 if it is invalid.
 * @throws StoreError if the object cannot be stored.
 */
export function* updateObject(core: WriteCore, request: UpdateRequest, body: unknown): Steps<Written> {
  const { definition, current, owners } = request
  // For a patch, the stored object was already converted to the request's version before the patch was applied.
  if (!request.isPatch) yield* prepareViews(core, definition, [current])
  const old = yield* step(liveObject(definition, current))
  const sent = yield* decode(request, body, old)
  const first = defaulted(request, sent, old)
  yield
  if (owners !== undefined)
    setOwners(first, yield* owners({ live: old, next: asCompared(request, first, sent, old), sent: sentOwners(body) }))
  const { incoming, object } = yield* mutate(request, { incoming: sent, object: first }, old)
  const subresource = request.caller?.subresource ?? ''
  if (request.target === 'status')
    definition.strategy?.prepareForStatus?.(object, old, { subresource, time: formatTime(core.now()) })
  addServerFields(request, object, old)
  keepTimes(object, old)
  yield
  const errors = yield* validateChange(definition, { target: request.target, subresource, incoming, object, old })
  yield
  if (errors.length > 0) throw invalid(definition, old.metadata.name, errors)
  return yield* storeChanged(core, request, object, old)
}

/**
 * Handles a PUT to an object that does not exist, which creates it for some kinds. A UID in the body is still a
 * precondition, but a resourceVersion is not.
 * @throws ApiError 400 if the body is malformed or has another name, 404 if a PUT cannot create this kind, 409 if the
 * body has a UID, or whatever the create throws.
 */
export function* updateAbsent(
  core: WriteCore,
  request: WriteRequest & { readonly name: string; readonly target: UpdateTarget },
  body: unknown,
): Steps<Written> {
  const { definition, name, target } = request
  // A copy of the body is decoded, because decoding drops unknown fields, which the create must still report.
  const { meta } = yield* decodeObject(definition, cloneJson(body), new FieldFindings('Ignore'))
  const namespace = placeInNamespace(request, meta)
  checkName(meta.name, name, false)
  if (!isCreatedByUpdate(definition)) throw notFound(definition, name)
  if (meta.uid !== undefined) throw wrongUid(definition, meta.uid, { ...(namespace && { namespace }), name, uid: '' })
  if (target !== 'object') throw notFound(definition, name)
  const metadata = withField(asObject(asObject(body)['metadata']), 'resourceVersion', undefined)
  return yield* createObject(core, request, { ...asObject(body), metadata })
}

/**
 * Returns the object from which the new field ownership is computed. If a custom resource has field managers in other
 * API versions, that is everything the client sent, including parts that the endpoint ignores, such as the status.
 * kube-apiserver does the same `[k8s]`.
 */
function asCompared(
  { definition }: UpdateRequest,
  next: StoredObject,
  sent: DecodedObject,
  old: StoredObject,
): StoredObject {
  const { apiVersion, kind, metadata } = next
  const isMixed =
    definition.origin === 'custom' &&
    old.metadata.managedFields?.some((one) => asObject(one)['apiVersion'] !== apiVersion)
  if (!isMixed) return next
  const whole = { apiVersion, kind, metadata, ...cloneJson(sent.fields) }
  fillDefaults(definition, whole)
  return whole
}

function* decode(
  { definition, findings, isPatch, printPatch }: UpdateRequest,
  body: unknown,
  old: StoredObject,
): Steps<DecodedObject> {
  // Capture the body first, because decoding drops the unknown fields that the error is about.
  const print = printPatch ?? printerOf(body, isPatch && findings.mode === 'Strict')
  try {
    const incoming = yield* decodeObject(definition, body, findings, old)
    refuseOtherPrecision(definition, incoming.fields, old)
    findings.refuse(isPatch ? '' : cannotBeHandled(definition))
    return incoming
  } catch (error) {
    if (!isPatch || !(error instanceof ApiError)) throw error
    // The client did not send the patched object, so report the error against the patch.
    throw invalid({ group: '', kind: '' }, '', [
      invalidError('patch', print(), withoutSubject(definition, error.message)),
    ])
  }
}

function printerOf(body: unknown, isNow: boolean): () => string {
  if (!isNow) return () => canonicalJson(body)
  const text = canonicalJson(body)
  return () => text
}

/** Removes the kind from the message, because the error is about the patch. */
function withoutSubject(definition: ResourceDefinition, message: string): string {
  const subject = cannotBeHandled(definition)
  return message.startsWith(subject) ? message.slice(subject.length) : message
}

/**
 * Builds the updated object from the parts of the body that this endpoint may write, and fills in its defaults.
 * @throws ApiError if the body's name, namespace or resourceVersion does not match `old`, or if the UID in a PUT does
 * not.
 */
function defaulted(request: UpdateRequest, incoming: DecodedObject, old: StoredObject): StoredObject {
  const { definition } = request
  placeInNamespace(request, incoming.meta)
  checkIdentity(definition, incoming, old.metadata, request.isPatch)
  const object: StoredObject = {
    apiVersion: apiVersionOf(definition.group, definition.version),
    kind: definition.kind,
    metadata: nextMeta(request, incoming, old.metadata),
    ...fieldsFor(request, incoming, old),
  }
  fillDefaults(definition, object, old)
  return object
}

function* mutate(request: UpdateRequest, prepared: Prepared, old: StoredObject): Steps<Prepared> {
  const { definition, caller } = request
  const mutated = caller && (yield* caller.chain.mutate(caller, changeOf(definition, caller, prepared.object, old)))
  if (mutated === undefined || mutated === prepared.object) return prepared
  const incoming = yield* decodeObject(definition, mutated, new FieldFindings('Ignore'))
  const object = defaulted(request, incoming, old)
  setOwners(object, prepared.object.metadata.managedFields)
  return { incoming, object }
}

/**
 * Adds the fields that the server sets on an update, including the generation. This runs after field ownership was
 * computed, so these fields have no owner.
 */
function addServerFields({ definition, target }: UpdateRequest, object: StoredObject, old: StoredObject): void {
  if (target === 'object' && definition.strategy?.prepareForUpdate !== undefined) {
    definition.strategy.prepareForUpdate(object, old)
    fillDefaults(definition, object)
  }
  if (countsGenerations(definition)) {
    const changed = target !== 'status' && !equalJson(countedFields(definition, object), countedFields(definition, old))
    object.metadata.generation = (old.metadata.generation ?? 0) + (changed ? 1 : 0)
  }
}

/**
 * Returns the top-level fields of the updated object. The part that the endpoint may write comes from the request, and
 * the rest from the old object.
 */
function fieldsFor(request: UpdateRequest, incoming: DecodedObject, old: StoredObject): Record<string, unknown> {
  const { definition, target } = request
  const { apiVersion: _apiVersion, kind: _kind, metadata: _metadata, ...kept } = old
  if (typeof target === 'object') {
    const spec = cloneJson(asObject(kept['spec']))
    target.take(spec, incoming.fields['spec'])
    return { ...kept, spec }
  }
  if (target === 'finalize')
    return { ...kept, spec: withField(asObject(kept['spec']), 'finalizers', finalizersOf(incoming)) }
  if (target === 'status') return withField(kept, 'status', incoming.fields['status'])
  const fields = incoming.fields
  if (definition.kind === 'Namespace' && definition.group === '') fields['spec'] = kept['spec']
  return definition.subresources.status === true ? withField(fields, 'status', kept['status']) : fields
}

function finalizersOf(incoming: DecodedObject): unknown {
  const { finalizers } = asObject(incoming.fields['spec'])
  return Array.isArray(finalizers) && finalizers.length > 0 ? finalizers : undefined
}

function withField(fields: Record<string, unknown>, name: string, value: unknown): Record<string, unknown> {
  const { [name]: _replaced, ...rest } = fields
  return value === undefined ? rest : { ...rest, [name]: value }
}

/** Returns the new metadata, with the server-owned fields unchanged. */
function nextMeta(request: UpdateRequest, incoming: DecodedObject, old: StoredMeta): StoredMeta {
  if (typeof request.target === 'object') return { ...old }
  if (request.target === 'status' && statusWriteKeepsMetadata(request.definition)) return { ...old }
  const { meta } = incoming
  const kept = request.target === 'status' ? KEPT_BY_STATUS[storageName(request.definition)] : undefined
  const ownedByServer = kept === undefined ? SERVER_OWNED : [...SERVER_OWNED, kept]
  return orderMeta({
    ...without(meta, ownedByServer),
    ...pick(old, ownedByServer),
    name: old.name,
    uid: request.isPatch ? (meta.uid ?? old.uid) : old.uid,
    resourceVersion: old.resourceVersion,
    creationTimestamp: old.creationTimestamp,
  })
}

/** The optional metadata fields that an update takes from the stored object, whatever the client sends. */
const SERVER_OWNED = [
  'namespace',
  'generateName',
  'generation',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'managedFields',
] as const satisfies ReadonlyArray<keyof StoredMeta>

type ServerOwned = (typeof SERVER_OWNED)[number]

/** For each of these resources, the metadata field that a write to `/status` cannot change `[k8s]`. */
const KEPT_BY_STATUS: Readonly<Record<string, keyof StoredMeta>> = {
  'deployments.apps': 'labels',
  pods: 'ownerReferences',
}

function without<T extends object>(value: T, names: readonly string[]): Omit<T, ServerOwned> {
  const rest: Record<string, unknown> = {}
  for (const name in value) if (!names.includes(name)) rest[name] = value[name]
  return rest as Omit<T, ServerOwned>
}

function pick(meta: StoredMeta, names: ReadonlyArray<keyof StoredMeta>): Partial<StoredMeta> {
  return Object.fromEntries(names.flatMap((name) => (meta[name] === undefined ? [] : [[name, meta[name]]])))
}

/** Returns the fields whose changes increment the generation. */
function countedFields(definition: ResourceDefinition, object: StoredObject): Record<string, unknown> {
  const { metadata, apiVersion: _apiVersion, ...fields } = object
  // A Deployment's annotations count, because they may be copied to its ReplicaSets `[k8s deployment strategy]`.
  if (storageName(definition) === 'deployments.apps')
    return { spec: fields['spec'], annotations: metadata.annotations ?? {} }
  if (storageName(definition) === 'endpointslices.discovery.k8s.io') return { ...fields, labels: metadata.labels }
  if (storageName(definition) === 'priorityclasses.scheduling.k8s.io') return {}
  const uncounted = definition.origin === 'builtin' || definition.subresources.status === true
  return uncounted ? withField(fields, 'status', undefined) : fields
}

function* storeChanged(
  core: WriteCore,
  request: UpdateRequest,
  object: StoredObject,
  old: StoredObject,
): Steps<Written> {
  const { definition, current } = request
  const storage = storageName(definition)
  const commit = yield* admitValid(core, request, object, old)
  if (isReadyToGo(definition, object)) {
    const last = yield* toStoredForm(core, definition, cloneJson(object))
    commit()
    if (request.dryRun) return { object, changed: true }
    markWritten(definition, last)
    core.store.remove(storage, current, last)
    // The update allowed the deletion to finish, so return the object's final state.
    return { object, changed: true }
  }
  if (equalJson(object, old) && !awaitsMigration(definition, current) && !losesFields(definition, current, object))
    return { object: old, entry: current, changed: false }
  refuseGrowth(current, object)
  const stored = yield* toStoredForm(core, definition, object)
  if (!request.dryRun) yield* prepareToStore(definition, stored, current)
  commit()
  if (request.dryRun) return { object, changed: true }
  markWritten(definition, object)
  const entry = core.store.putWithinLimit(storage, current.key, stored, current)
  return { object: writtenView(definition, entry, object), entry, changed: true }
}

/**
 * Returns true if a kind with a conversion webhook has this object stored in an old version. Even an unchanged write
 * must then be stored, because storage migration rewrites each object unchanged so that the old version can be dropped.
 */
function awaitsMigration({ conversionWebhook, group, storageVersion }: ResourceDefinition, { object }: Entry): boolean {
  return conversionWebhook !== undefined && object.apiVersion !== apiVersionOf(group, storageVersion)
}

/**
 * Returns true if an otherwise unchanged write would change the stored object. Without a conversion webhook, a write
 * drops the stored fields that its API version does not have.
 */
function losesFields(definition: ResourceDefinition, current: Entry, object: StoredObject): boolean {
  if (definition.storageSchema === undefined || definition.conversionWebhook !== undefined) return false
  return !equalJson(toStorageVersion(definition, cloneJson(object)), current.object)
}
