/**
 * Converts a stored entry to a served API version, which is called a view of the entry. Custom resources may have been
 * written under an earlier schema, so they are pruned and defaulted on read. The latest view of each entry is cached.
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

/**
 * Returns the entry in the API version of `definition`.
 * @throws ApiError 500 if only the conversion webhook can convert the entry, and `prepareViews` has not called it.
 */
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

/** Maps a stored object to the definition through which it was written. Reading it through that definition needs no conversion. */
const written = new WeakMap<StoredObject, ResourceDefinition>()

function isWritten(definition: ResourceDefinition, { held }: Entry): boolean {
  return held !== undefined && written.get(held) === definition
}

/**
 * Records that an object is about to be stored through `definition`, so that it needs no conversion when it is read
 * that way. Call this before storing, so that it already applies to the first watcher.
 */
export function markWritten(definition: ResourceDefinition, object: StoredObject): void {
  if (definition.version === definition.storageVersion) written.set(object, definition)
}

/** Records that `object` needs no conversion for `definition` if `entry` needs none. The two must be equal except for their metadata. */
export function markLike(definition: ResourceDefinition, entry: Entry, object: StoredObject): void {
  if (isWritten(definition, entry)) markWritten(definition, object)
}

/**
 * Returns the stored object in the form that an update is compared with. A built-in object is normalized first, because
 * earlier releases of Kobe stored redundant zero values, which would make a no-op update appear to change a template or
 * an immutable field.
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

/** The results of the conversion webhook for each entry, keyed by API version. */
const fromWebhook = new WeakMap<Entry, Map<string, Entry>>()

export function needsWebhook({ conversionWebhook, group, version }: ResourceDefinition, entry: Entry): boolean {
  return conversionWebhook !== undefined && entry.object.apiVersion !== apiVersionOf(group, version)
}

/**
 * Caches what the conversion webhook returned for an entry. `object` is the entry in the version of `definition`, and
 * is pruned and defaulted in place.
 */
export function rememberView(definition: ResourceDefinition, entry: Entry, object: StoredObject): void {
  fromWebhook.getOrInsert(entry, new Map()).set(definition.version, converted(entry, normalised(definition, object)))
}

/** Returns the object that was just stored as `entry`, in the version in which it was written. */
export function writtenView(definition: ResourceDefinition, entry: Entry, object: StoredObject): StoredObject {
  return needsWebhook(definition, entry)
    ? { ...object, metadata: entry.object.metadata }
    : viewOf(definition, entry).object
}

/**
 * Throws if the object is in a version that only the conversion webhook can convert, which means that `prepareViews`
 * has not run. Otherwise the object would be served with fields missing.
 */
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
  // The object gets the defaults of the version in which it is stored, and not those of the requested version.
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
