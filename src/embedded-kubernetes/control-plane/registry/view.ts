/**
 * Converts a stored entry to a served version. Custom resources may have been written under an earlier schema, so they are pruned and
 * defaulted on read. The result is cached per definition, not computed per request.
 */
import { ApiError } from '../errors.ts'
import { pruneUnknown } from '../schema/prune.ts'
import { Entry } from '../store/entry.ts'
import { fillDefaults } from './decode-object.ts'
import { fromCoreEvent, isNewEvent, toCoreEvent } from './event-versions.ts'
import type { ResourceDefinition, StoredObject } from './resource-definition.ts'
import { apiVersionOf } from './resource-definition.ts'

interface View {
  readonly definition: ResourceDefinition
  readonly entry: Entry
}

const views = new WeakMap<Entry, View>()

/** @throws ApiError 500 if it needs a conversion webhook, and `prepareViews` has not run */
export function viewOf(definition: ResourceDefinition, entry: Entry): Entry {
  if (isStoredForm(definition)) return entry
  const answered = definition.conversionWebhook && fromWebhook.get(entry)?.get(definition.version)
  if (answered !== undefined) return answered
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

/** What a conversion webhook last made of each entry, by version. */
const fromWebhook = new WeakMap<Entry, Map<string, Entry>>()

export function needsWebhook({ conversionWebhook, group, version }: ResourceDefinition, entry: Entry): boolean {
  return conversionWebhook !== undefined && entry.object.apiVersion !== apiVersionOf(group, version)
}

/** `object` is the entry in the version of `definition`. It is pruned and defaulted in place. */
export function rememberView(definition: ResourceDefinition, entry: Entry, object: StoredObject): void {
  const known = fromWebhook.get(entry) ?? new Map<string, Entry>()
  fromWebhook.set(entry, known.set(definition.version, converted(entry, normalised(definition, object))))
}

/** Returns the object that was just stored as `entry`, in the version in which it was written. */
export function writtenView(definition: ResourceDefinition, entry: Entry, object: StoredObject): StoredObject {
  return needsWebhook(definition, entry)
    ? { ...object, metadata: entry.object.metadata }
    : viewOf(definition, entry).object
}

/** Fails if `prepareViews` has not run, so that nothing is read with missing fields. */
function requireShowable({ group, kind, webhookVersions }: ResourceDefinition, { apiVersion }: StoredObject): void {
  if (webhookVersions?.has(apiVersion.slice(group.length + 1)) !== true) return
  throw new ApiError(
    500,
    '',
    `conversion webhook for ${apiVersion}, Kind=${kind} is not called here; use ${apiVersion}`,
  )
}

function convert(definition: ResourceDefinition, entry: Entry): Entry {
  if (isNewEvent(definition)) return converted(entry, fromCoreEvent(entry.copy()))
  if (definition.conversion !== undefined) return converted(entry, definition.conversion.fromStorage(entry.copy()))
  const object = entry.copy()
  requireShowable(definition, object)
  const { storageSchema, group, storageVersion } = definition
  if (storageSchema === undefined || object.apiVersion !== apiVersionOf(group, storageVersion))
    return converted(entry, normalised(definition, object))
  // The defaults are those of the version in which the object is stored.
  fillDefaults({ ...definition, schema: storageSchema }, object)
  if (definition.prune) pruneUnknown(definition.schema(), object, definition.resolve)
  return converted(entry, { ...object, apiVersion: apiVersionOf(group, definition.version) })
}

function normalised(definition: ResourceDefinition, object: StoredObject): StoredObject {
  object.apiVersion = apiVersionOf(definition.group, definition.version)
  if (definition.origin === 'custom') {
    if (definition.prune) pruneUnknown(definition.schema(), object, definition.resolve)
    fillDefaults(definition, object)
  }
  return object
}

function converted({ key, revision }: Entry, object: StoredObject): Entry {
  return new Entry(key, revision, JSON.stringify(object), object)
}
