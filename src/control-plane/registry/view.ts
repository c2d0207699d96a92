/**
 * An entry as one served version shows it. Stored objects of a custom kind may have been written under an earlier
 * schema: they are pruned and defaulted when they are read, and made once per definition, not once per request.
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

/** Built-in kinds are stored as their storage version shows them. */
function isStoredForm(definition: ResourceDefinition): boolean {
  return definition.origin === 'builtin' && definition.version === definition.storageVersion && !isNewEvent(definition)
}

/** Objects that were stored as this definition shows them. */
const written = new WeakMap<StoredObject, ResourceDefinition>()

function isWritten(definition: ResourceDefinition, { held }: Entry): boolean {
  return held !== undefined && written.get(held) === definition
}

/** Marks an object that is about to be stored through `definition`: it needs no conversion, not even for the first watcher. */
export function markWritten(definition: ResourceDefinition, object: StoredObject): void {
  if (definition.version === definition.storageVersion) written.set(object, definition)
}

/** The same for an object that is what `entry` holds, metadata apart. */
export function markLike(definition: ResourceDefinition, entry: Entry, object: StoredObject): void {
  if (isWritten(definition, entry)) markWritten(definition, object)
}

/**
 * What an update is compared with. Earlier releases stored built-in objects with fields that say nothing; compared with
 * them, an update that changes nothing would seem to change a template, or a field that must not change.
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

/** The same object under the name of the version that is stored, without the fields that this one does not have. May change `object`. */
export function toStorageVersion(definition: ResourceDefinition, object: StoredObject): StoredObject {
  if (isNewEvent(definition)) return toCoreEvent(object)
  if (definition.conversion !== undefined) return definition.conversion.toStorage(object)
  if (definition.version === definition.storageVersion) return object
  const stored = { ...object, apiVersion: apiVersionOf(definition.group, definition.storageVersion) }
  if (definition.storageSchema !== undefined && definition.prune)
    pruneUnknown(definition.storageSchema(), stored, definition.resolve)
  return stored
}

/** What is written through this version can be stored. @throws ApiError 500 */
export function requireStorable(definition: ResourceDefinition): void {
  const { version, storageVersion } = definition
  if (definition.webhookVersions?.has(storageVersion) === true) throw notConverted(definition, version, storageVersion)
}

/** What the real server says when the webhook does not answer: nothing is shown or written with fields missing. */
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
