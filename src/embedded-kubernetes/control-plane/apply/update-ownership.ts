/**
 * Updates field ownership after a create, PUT or patch. The writer becomes the sole owner of the fields that it
 * changed, and removed fields lose their owners.
 */

import type { Steps } from '../../../base/steps.ts'
import type { Registry } from '../registry/registry.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { apiVersionOf } from '../registry/resource-definition.ts'
import { equalJson, type JsonObject } from '../schema/json.ts'
import { capUpdaters } from './cap-updaters.ts'
import { Comparisons, effectsOf } from './change-owners.ts'
import { isSame, writtenFields } from './compare-objects.ts'
import { emptyObject } from './empty-object.ts'
import { differenceOf, type FieldSet, isEmptySet, unionOf } from './field-set.ts'
import { followSchema } from './follow-schema.ts'
import { UNOWNED } from './ignored-fields.ts'
import { FieldsError } from './item-element.ts'
import {
  isReset,
  Manager,
  type ManagerId,
  type Managers,
  managerKey,
  readManagedFields,
  writeManagedFields,
} from './managed-fields.ts'
import { versionsOf } from './versions.ts'

/** The subresource whose entries in `managedFields` get no timestamp. */
export const TIMELESS = 'scale'

interface Updater {
  readonly registry: Pick<Registry, 'find'>
  readonly definition: ResourceDefinition
  readonly manager: string
  /** The subresource that is written, or an empty string for the object itself. */
  readonly subresource: string
  /** The time of the request, in RFC 3339 format. */
  readonly now: string
}

interface UpdatedObject {
  /** The stored object before the write. It is absent when the object is created. */
  readonly live?: StoredObject | undefined
  readonly next: StoredObject
  /** The `metadata.managedFields` in the request's body, or undefined if the body has none. */
  readonly sent?: unknown
}

/**
 * Returns the `managedFields` to store with `next`, or undefined if there are none. An existing object without
 * `managedFields` gets none here, unless the client sends some.
 */
export function* updateOwnership(updater: Updater, object: UpdatedObject): Steps<unknown[] | undefined> {
  try {
    return yield* ownersAfter(updater, object)
  } catch (error) {
    // Ownership cannot be tracked for an object that violates its schema, which an update may allow.
    if (error instanceof FieldsError) return undefined
    throw error
  }
}

function* ownersAfter(updater: Updater, object: UpdatedObject): Steps<unknown[] | undefined> {
  const { live, next } = object
  const start = managersBefore(updater, object)
  if (start.managers.size === 0 && live !== undefined) return undefined
  const { definition, registry, subresource } = updater
  const apiVersion = apiVersionOf(definition.group, definition.version)
  const versions = versionsOf(registry, definition, subresource)
  const before = live === undefined ? emptyObject(definition) : comparable(live)
  const comparisons = new Comparisons({ before, after: comparable(next), apiVersion, versions, self: '' })
  yield
  const isMixed =
    definition.origin === 'custom' && [...start.managers.values()].some((one) => one.apiVersion !== apiVersion)
  if (isSame(comparisons.own) && start.stored !== undefined && !isMixed) return start.stored
  // Only the schema of a custom resource can change, so the managers of built-in kinds need no adjustment.
  const managers = definition.origin === 'custom' ? followSchema(start.managers, versions, before) : start.managers
  yield
  const effects = effectsOf(comparisons, managers)
  yield
  const written = differenceOf(writtenFields(effects.comparison), UNOWNED)
  if (!isEmptySet(written)) addWritten(effects.remaining, updater, apiVersion, written)
  yield
  return yield* writeManagedFields(capUpdaters(effects.remaining))
}

function addWritten(managers: Managers, updater: Updater, apiVersion: string, written: FieldSet): void {
  const { manager, subresource, now } = updater
  const id: ManagerId = { manager, operation: 'Update', apiVersion, subresource }
  const key = managerKey(id)
  const previous = managers.get(key)
  const set = previous === undefined ? written : unionOf(previous.set, written)
  managers.set(key, new Manager(id, subresource === TIMELESS ? previous?.time : now, set))
}

/** Returns the object as it is compared for ownership: without `managedFields` and without top-level null fields, which have no owner. */
export function comparable(object: StoredObject): JsonObject {
  const { managedFields: _owners, ...metadata } = object.metadata
  const fields: JsonObject = { ...object, metadata }
  for (const name in fields) if (fields[name] === null) delete fields[name]
  return fields
}

interface Start {
  readonly managers: Managers
  /** The stored `managedFields` list, if `managers` was read from it and not from the request. */
  readonly stored: unknown[] | undefined
}

/**
 * Returns the managers from which a write starts. A client may replace `managedFields` in a PUT or patch of the object
 * itself. If it sends no list or a malformed one, the stored list is used.
 */
function managersBefore({ subresource }: Updater, { live, sent }: UpdatedObject): Start {
  const list = live?.metadata.managedFields
  const stored: Start = { managers: readManagedFields(list, 'stored') ?? new Map(), stored: list }
  if (subresource !== '' || sent === undefined || sent === null) return stored
  if (isReset(sent)) return { managers: new Map(), stored: undefined }
  if (equalJson(sent, list)) return stored
  const managers = readManagedFields(sent, 'sent')
  return managers === undefined || managers.size === 0 ? stored : { managers, stored: undefined }
}
