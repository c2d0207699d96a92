/**
 * Deletes an object immediately if nothing blocks it. Otherwise the object gets a `deletionTimestamp` and is removed with its last
 * finalizer or, for a scheduled pod, when the kubelet deletes it with a grace period of 0.
 */

import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Steps } from '../../../base/steps.ts'
import type { Caller } from '../admission/chain.ts'
import { conflict, forbidden } from '../errors.ts'
import { asObject, type JsonObject } from '../schema/json.ts'
import type { Entry } from '../store/entry.ts'
import { StaleEntryError } from '../store/store.ts'
import { formatTime, type WriteCore } from './core.ts'
import { CRD_RESOURCE, terminateCrd } from './crd-conditions.ts'
import { orphansByDefault, storageName } from './kind-traits.ts'
import type { ResourceDefinition, StoredMeta, StoredObject } from './resource-definition.ts'
import { markLike, viewOf } from './view.ts'
import { changeOf } from './write-request.ts'

export type PropagationPolicy = 'Background' | 'Foreground' | 'Orphan'

export interface DeleteOptions {
  readonly gracePeriodSeconds?: number
  readonly propagationPolicy?: PropagationPolicy
  readonly uid?: string
  readonly resourceVersion?: string
  readonly dryRun?: boolean
}

export interface Deletion {
  /** `pending` means that the object is marked for deletion but not removed yet. */
  readonly outcome: 'removed' | 'pending'
  readonly object: StoredObject
}

export const FOREGROUND = 'foregroundDeletion'
export const ORPHAN = 'orphan'
const DEFAULT_POD_GRACE_SECONDS = 30

interface DeleteRequest {
  readonly definition: ResourceDefinition
  readonly caller: Caller
  readonly options: DeleteOptions
  /** True if the object is deleted as part of a collection. Admission then sees an empty name, as in kube-apiserver `[k8s]`. */
  readonly isListed?: boolean
}

/**
 * Runs admission for the deletion of an object.
 * @throws ApiError if the deletion is refused, and StaleEntryError if the object changed during admission.
 */
export function* admitDeletion(
  { store }: WriteCore,
  { definition, caller, options, isListed }: DeleteRequest,
  current: Entry,
): Steps {
  if (!caller.chain.concerns(changeOf(definition, caller, undefined, current.object))) return
  checkDeletable(definition, current, options)
  const change = changeOf(definition, caller, undefined, viewOf(definition, current).object)
  yield* caller.chain.admit(caller, isListed ? { ...change, name: '' } : change)
  if (store.get(storageName(definition), current.key) !== current)
    throw new StaleEntryError(`${current.key} has changed`)
}

/** Returns the options in the JSON form of the API's `DeleteOptions`. */
export function describeOptions({ uid, resourceVersion, dryRun, ...rest }: DeleteOptions): JsonObject {
  const preconditions =
    (uid ?? resourceVersion) === undefined ? undefined : omitUndefined<JsonObject>({ uid, resourceVersion })
  return omitUndefined({ ...rest, preconditions, dryRun: dryRun === true ? ['All'] : undefined })
}

function checkDeletable(definition: ResourceDefinition, current: Entry, options: DeleteOptions): void {
  checkPreconditions(definition, current.object.metadata, options)
  if (isImmortal(definition, current.key)) throw forbidden(definition, current.key, 'this namespace may not be deleted')
}

/**
 * Removes an object, or marks it for deletion if something blocks that. It does not run admission, so a caller that
 * needs it must run `admitDeletion` first.
 * @throws ApiError 409 if a precondition fails, 403 for the namespaces `default`, `kube-system` and `kube-public`, and
 * StoreError if the write fails.
 */
export function deleteObject(
  core: WriteCore,
  definition: ResourceDefinition,
  current: Entry,
  options: DeleteOptions = {},
): Deletion {
  checkDeletable(definition, current, options)
  const object = current.copy()
  applyPropagation(definition, object.metadata, options.propagationPolicy)
  markDeleted(core, definition, object, options)
  const storage = storageName(definition)
  if (isReadyToGo(definition, object)) {
    if (options.dryRun === true) return { outcome: 'removed', object }
    return { outcome: 'removed', object: remove(core, definition, current, object) }
  }
  if (options.dryRun === true || !hasChanged(object.metadata, current.object.metadata)) {
    return { outcome: 'pending', object }
  }
  markLike(definition, current, object)
  return { outcome: 'pending', object: core.store.put(storage, current.key, object, current).object }
}

/**
 * Removes an object from the store and returns its last state. A pod is first stored with a grace period of zero, so
 * that watchers see that update before the removal `[k8s graceful deletion]`.
 */
function remove(core: WriteCore, definition: ResourceDefinition, current: Entry, object: StoredObject): StoredObject {
  const storage = storageName(definition)
  if (storage !== 'pods') {
    const last = current.copy()
    markLike(definition, current, last)
    return core.store.remove(storage, current, last).object
  }
  const marked = core.store.put(storage, current.key, object, current)
  core.store.remove(storage, marked, marked.copy())
  return marked.object
}

/** @throws ApiError 409 if the UID or resourceVersion in the options differs from the object's. */
export function checkPreconditions(definition: ResourceDefinition, meta: StoredMeta, options: DeleteOptions): void {
  // kube-apiserver names the kind in these messages, and not the resource.
  const subject = { group: definition.group, plural: definition.kind }
  if (options.uid !== undefined && options.uid !== meta.uid) {
    throw conflict(
      subject,
      meta.name,
      `the UID in the precondition (${options.uid}) does not match the UID in record (${meta.uid}). The object might have been deleted and then recreated`,
    )
  }
  if (options.resourceVersion !== undefined && options.resourceVersion !== meta.resourceVersion) {
    throw conflict(
      subject,
      meta.name,
      `the ResourceVersion in the precondition (${options.resourceVersion}) does not match the ResourceVersion in record (${meta.resourceVersion}). The object might have been modified`,
    )
  }
}

const IMMORTAL: ReadonlySet<string> = new Set(['default', 'kube-system', 'kube-public'])

function isImmortal(definition: ResourceDefinition, key: string): boolean {
  return IMMORTAL.has(key) && storageName(definition) === 'namespaces'
}

/** Turns the propagation policy into a finalizer for the garbage collector. */
function applyPropagation(
  definition: ResourceDefinition,
  meta: StoredMeta,
  policy: PropagationPolicy | undefined,
): void {
  const had = meta.finalizers ?? []
  const wish = policy ?? defaultPolicy(definition, had)
  const kept = had.filter((finalizer) => finalizer !== FOREGROUND && finalizer !== ORPHAN)
  if (wish === 'Foreground') kept.push(FOREGROUND)
  if (wish === 'Orphan') kept.push(ORPHAN)
  if (kept.length > 0) meta.finalizers = kept
  else delete meta.finalizers
}

function defaultPolicy(definition: ResourceDefinition, finalizers: readonly string[]): PropagationPolicy {
  if (finalizers.includes(ORPHAN)) return 'Orphan'
  if (finalizers.includes(FOREGROUND)) return 'Foreground'
  return orphansByDefault(definition) ? 'Orphan' : 'Background'
}

function markDeleted(
  core: WriteCore,
  definition: ResourceDefinition,
  object: StoredObject,
  options: DeleteOptions,
): void {
  const { metadata } = object
  const grace = graceSeconds(definition, object, options)
  if (metadata.deletionTimestamp === undefined) {
    metadata.deletionTimestamp = formatTime(core.now() + grace * 1000)
    if (!isEndedByController(definition)) {
      metadata.deletionGracePeriodSeconds = grace
      if (metadata.generation !== undefined) metadata.generation += 1
    }
    markPhase(core, definition, object)
  } else if (grace < (metadata.deletionGracePeriodSeconds ?? 0)) {
    metadata.deletionTimestamp = formatTime(core.now() + grace * 1000)
    metadata.deletionGracePeriodSeconds = grace
  }
}

/**
 * Returns true for namespaces and CRDs. kube-apiserver marks these for deletion without setting
 * `deletionGracePeriodSeconds` or incrementing `generation` `[k8s]`.
 */
function isEndedByController(definition: ResourceDefinition): boolean {
  const storage = storageName(definition)
  return storage === 'namespaces' || storage === CRD_RESOURCE
}

function markPhase(core: WriteCore, definition: ResourceDefinition, object: StoredObject): void {
  const storage = storageName(definition)
  if (storage === 'namespaces') object['status'] = { ...asObject(object['status']), phase: 'Terminating' }
  if (storage === CRD_RESOURCE) terminateCrd(object, formatTime(core.now()))
}

/** Returns the grace period of a deletion in seconds. It is 0 for everything except a pod that is on a node and has not finished. */
function graceSeconds(definition: ResourceDefinition, object: StoredObject, options: DeleteOptions): number {
  if (storageName(definition) !== 'pods') return 0
  const spec = asObject(object['spec'])
  const phase = asObject(object['status'])['phase']
  if (typeof spec['nodeName'] !== 'string' || spec['nodeName'] === '') return 0
  if (phase === 'Succeeded' || phase === 'Failed') return 0
  const wished = spec['terminationGracePeriodSeconds']
  const grace = options.gracePeriodSeconds ?? (typeof wished === 'number' ? wished : DEFAULT_POD_GRACE_SECONDS)
  // A negative grace period means one second `[k8s]`.
  return grace < 0 ? 1 : grace
}

/** Reports whether nothing blocks the removal of a deleted object. */
export function isReadyToGo(definition: ResourceDefinition, object: StoredObject): boolean {
  const { deletionTimestamp, finalizers, deletionGracePeriodSeconds } = object.metadata
  if (deletionTimestamp === undefined || (finalizers?.length ?? 0) > 0) return false
  if ((deletionGracePeriodSeconds ?? 0) > 0) return false
  if (storageName(definition) !== 'namespaces') return true
  const held = asObject(object['spec'])['finalizers']
  return !Array.isArray(held) || held.length === 0
}

function hasChanged(meta: StoredMeta, old: StoredMeta): boolean {
  return (
    meta.deletionTimestamp !== old.deletionTimestamp ||
    meta.deletionGracePeriodSeconds !== old.deletionGracePeriodSeconds ||
    (meta.finalizers ?? []).join() !== (old.finalizers ?? []).join()
  )
}
