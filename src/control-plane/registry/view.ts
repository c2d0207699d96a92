/**
 * Converts a stored entry to a served version. Custom resources may have been written under an earlier schema, so they are pruned and
 * defaulted on read. The result is cached per definition, not computed per request.
 */
import { ApiError } from '../errors.ts'
import { applyDefaults } from '../schema/default.ts'
import { pruneUnknown } from '../schema/prune.ts'
import { Entry } from '../store/entry.ts'
import { fromCoreEvent, isNewEvent, toCoreEvent } from './event-versions.ts'
import type { ResourceDefinition, StoredObject } from './resource-definition.ts'
import { apiVersionOf } from './resource-definition.ts'

interface View {
  readonly definition: ResourceDefinition
  readonly entry: Entry
}

const views = new WeakMap<Entry, View>()

/** @throws ApiError 500 when only a webhook could convert it */
export function viewOf(definition: ResourceDefinition, entry: Entry): Entry {
  if (isStoredForm(definition)) return entry
  const known = views.get(entry)
  if (known?.definition === definition) return known.entry
  if (isWritten(definition, entry)) return entry
  const view = convert(definition, entry)
  views.set(entry, { definition, entry: view })
  return view
}

/** Built-in kinds need no conversion when they are read in their storage version. */
function isStoredForm(definition: ResourceDefinition): boolean {
  return definition.origin === 'builtin' && definition.version === definition.storageVersion && !isNewEvent(definition)
}

/** Objects that were stored through this definition, and so need no conversion for it. */
const written = new WeakMap<StoredObject, ResourceDefinition>()

function isWritten(definition: ResourceDefinition, { held }: Entry): boolean {
  return held !== undefined && written.get(held) === definition
}

/** Marks an object that is about to be stored through `definition`: it needs no conversion, not even for the first watcher. */
export function markWritten(definition: ResourceDefinition, object: StoredObject): void {
  if (definition.version === definition.storageVersion) written.set(object, definition)
}

/** Like `markWritten`, for an object that equals `entry` except for its metadata. */
export function markLike(definition: ResourceDefinition, entry: Entry, object: StoredObject): void {
  if (isWritten(definition, entry)) markWritten(definition, object)
}

/**
 * Returns the object that an update is compared with. Earlier releases stored built-in objects with redundant zero values. Without
 * normalization, a no-op update would appear to change a template or an immutable field.
 */
export function liveObject(definition: ResourceDefinition, entry: Entry): StoredObject {
  const view = viewOf(definition, entry)
  const { strategy } = definition
  if (strategy?.toKeptForm === undefined || isWritten(definition, entry)) return view.object
  const object = view.copy()
  strategy.toKeptForm(object)
  strategy.defaults?.(object)
  return object
}

/** Converts an object to the storage version, dropping the fields that version does not have. May modify `object`. */
export function toStorageVersion(definition: ResourceDefinition, object: StoredObject): StoredObject {
  if (isNewEvent(definition)) return toCoreEvent(object)
  if (definition.conversion !== undefined) return definition.conversion.toStorage(object)
  if (definition.version === definition.storageVersion) return object
  const stored = { ...object, apiVersion: apiVersionOf(definition.group, definition.storageVersion) }
  if (definition.storageSchema !== undefined && definition.prune)
    pruneUnknown(definition.storageSchema(), stored, definition.resolve)
  return stored
}

/**
 * Checks that objects of this version can be stored without a conversion webhook.
 * @throws ApiError 500
 */
export function requireStorable(definition: ResourceDefinition): void {
  const { version, storageVersion } = definition
  if (definition.webhookVersions?.has(storageVersion) === true) throw notConverted(definition, version, storageVersion)
}

/** Returns kube-apiserver's error for an unreachable webhook, so that nothing is read or written with missing fields. */
function notConverted({ group, kind }: ResourceDefinition, from: string, usable: string): ApiError {
  const why = `this API server does not call conversion webhooks; use ${apiVersionOf(group, usable)}`
  return new ApiError(500, '', `conversion webhook for ${apiVersionOf(group, from)}, Kind=${kind} failed: ${why}`)
}

function requireShowable(definition: ResourceDefinition, { apiVersion }: StoredObject): void {
  const stored = apiVersion.slice(apiVersion.indexOf('/') + 1)
  if (definition.webhookVersions?.has(stored) === true) throw notConverted(definition, stored, stored)
}

function convert(definition: ResourceDefinition, entry: Entry): Entry {
  if (isNewEvent(definition)) return converted(entry, fromCoreEvent(entry.copy()))
  if (definition.conversion !== undefined) return converted(entry, definition.conversion.fromStorage(entry.copy()))
  const object = entry.copy()
  requireShowable(definition, object)
  object.apiVersion = apiVersionOf(definition.group, definition.version)
  if (definition.origin === 'custom') {
    if (definition.prune) pruneUnknown(definition.schema(), object, definition.resolve)
    applyDefaults(definition.schema(), object, definition.resolve)
  }
  return converted(entry, object)
}

function converted({ key, revision }: Entry, object: StoredObject): Entry {
  return new Entry(key, revision, JSON.stringify(object), object)
}
