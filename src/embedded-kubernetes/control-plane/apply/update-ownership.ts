/**
 * Field ownership after a create, PUT or patch: the writer becomes the sole owner of changed fields, and removed fields
 * lose their owners. A no-op write leaves ownership unchanged.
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

/** Managers of this subresource have no timestamp. */
export const TIMELESS = 'scale'

interface Updater {
  readonly registry: Pick<Registry, 'find'>
  readonly definition: ResourceDefinition
  readonly manager: string
  /** Empty for the object itself. */
  readonly subresource: string
  /** RFC 3339. */
  readonly now: string
}

interface UpdatedObject {
  /** Absent on create. */
  readonly live?: StoredObject | undefined
  readonly next: StoredObject
  /** `metadata.managedFields` of the request's body; undefined when it says nothing. */
  readonly sent?: unknown
}

/** Returns the `managedFields` of `next`, or undefined if there are none. An untracked object stays untracked until it is applied. */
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
  // The schemas of built-in kinds do not change.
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

/** Leaves out `managedFields` and null fields, which have no owner. */
export function comparable(object: StoredObject): JsonObject {
  const { managedFields: _owners, ...metadata } = object.metadata
  const fields: JsonObject = { ...object, metadata }
  for (const name in fields) if (fields[name] === null) delete fields[name]
  return fields
}

interface Start {
  readonly managers: Managers
  /** The stored list, if `managers` was read from it. */
  readonly stored: unknown[] | undefined
}

/** A client may replace the list with a PUT or patch of the object. A missing or malformed list is ignored. */
function managersBefore({ subresource }: Updater, { live, sent }: UpdatedObject): Start {
  const list = live?.metadata.managedFields
  const stored: Start = { managers: readManagedFields(list, 'stored') ?? new Map(), stored: list }
  if (subresource !== '' || sent === undefined || sent === null) return stored
  if (isReset(sent)) return { managers: new Map(), stored: undefined }
  if (equalJson(sent, list)) return stored
  const managers = readManagedFields(sent, 'sent')
  return managers === undefined || managers.size === 0 ? stored : { managers, stored: undefined }
}
