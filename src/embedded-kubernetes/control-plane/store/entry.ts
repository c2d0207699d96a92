/** One revision of one stored object. It is kept as the JSON text that is served, and is parsed on demand for the shared `object`. */

import type { StoredObject } from '../registry/resource-definition.ts'
import { parseExactJson } from '../schema/exact-integer.ts'

export class Entry {
  /** The object's `namespace/name`, or only its name if it is cluster-scoped. */
  readonly key: string
  readonly revision: number
  readonly text: string
  #object: StoredObject | undefined

  constructor(key: string, revision: number, text: string, object?: StoredObject) {
    this.key = key
    this.revision = revision
    this.text = text
    this.#object = object
  }

  /** The parsed object. It is shared by all readers and must never be changed. Use `copy()` to get one that may be. */
  get object(): StoredObject {
    this.#object ??= parseExactJson(this.text) as StoredObject
    return this.#object
  }

  /** The parsed object, or undefined if the text has not been parsed yet. */
  get held(): StoredObject | undefined {
    return this.#object
  }

  copy(): StoredObject {
    return parseExactJson(this.text) as StoredObject
  }
}

export function keyOf(namespace: string | undefined, name: string): string {
  return namespace === undefined || namespace === '' ? name : `${namespace}/${name}`
}

export type StoreEventType = 'ADDED' | 'MODIFIED' | 'DELETED'

export interface StoreEvent {
  readonly type: StoreEventType
  /** The name under which the resource is stored, such as `pods` or `deployments.apps`. */
  readonly resource: string
  /** The object after the write. For DELETED, it is the last state, with the revision of the deletion. */
  readonly entry: Entry
  /** The object before the write. It is absent for ADDED. */
  readonly previous?: Entry
}
