/** Sets `metadata.managedFields` on an object that is being written. */

import type { Steps } from '../../../base/steps.ts'
import { equalJson, isObject } from '../schema/json.ts'
import type { StoredObject } from './resource-definition.ts'

interface OwnedChange {
  /** The stored object before the write. It is absent when the object is created. */
  readonly live?: StoredObject
  /** The new object with its defaults, but without the fields that the server adds, which have no owner. */
  readonly next: StoredObject
  /** `managedFields` from the request body, or undefined if it has none. */
  readonly sent: unknown
}

/**
 * Computes the `managedFields` after a client's write, or undefined if there are none. The server's own writes have no
 * such function, and leave field ownership unchanged.
 */
export type FieldOwners = (change: OwnedChange) => Steps<unknown[] | undefined>

export function setOwners(object: StoredObject, owners: unknown[] | undefined): void {
  if (owners === undefined) delete object.metadata.managedFields
  else object.metadata.managedFields = owners
}

export function sentOwners(body: unknown): unknown {
  const metadata = isObject(body) ? body['metadata'] : undefined
  return isObject(metadata) ? metadata['managedFields'] : undefined
}

/** Restores the old `managedFields` timestamps if nothing else has changed, so that the write is a no-op. */
export function keepTimes(next: StoredObject, live: StoredObject): void {
  const owners = next.metadata.managedFields
  const before = live.metadata.managedFields
  if (owners === before || owners === undefined || before === undefined || owners.length !== before.length) return
  if (equalJson(owners.map(withoutTime), before.map(withoutTime)) && equalJson(unowned(next), unowned(live))) {
    next.metadata.managedFields = before
  }
}

function withoutTime(entry: unknown): unknown {
  return isObject(entry) ? { ...entry, time: undefined } : entry
}

function unowned(object: StoredObject): unknown {
  return { ...object, metadata: { ...object.metadata, managedFields: undefined } }
}
