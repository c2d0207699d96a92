/** Defines the interface to durable storage. The store writes there before it changes what it serves. */

export interface ObjectName {
  /** The name under which the resource is stored, such as `pods` or `deployments.apps`. */
  readonly resource: string
  /** The object's `namespace/name`, or only its name if it is cluster-scoped. */
  readonly key: string
}

export interface PersistedRow extends ObjectName {
  readonly revision: number
  /** The object as JSON. */
  readonly text: string
}

export interface StoreContent {
  /** The stored objects, ordered by resource and then key. */
  readonly rows: readonly PersistedRow[]
  readonly revision: number
}

/** An object that is corrupt in the storage file. Its content is unknown, so it is treated as neither present nor deleted. */
export interface DamagedObject extends ObjectName {
  /** What is wrong with the object, as a clause that can end a sentence, such as "its text is not what was written". */
  readonly reason: string
  /** The folder that contains the damaged storage file as it was found, and what could be read of this object. */
  readonly keptIn: string
}

/**
 * The durable storage behind a store. `put` and `remove` are atomic: if one fails, it throws the StoreError
 * `WriteFailed` and nothing has changed.
 */
export interface Persistence {
  /** The revision at which the store starts. The next write gets a higher one. */
  readonly revision: number
  /** The damaged objects found at this or an earlier start that have not been recreated or deleted since. */
  readonly damaged: readonly DamagedObject[]
  /** The message for the user if the storage has lost acknowledged writes. */
  readonly lostWrites?: string | undefined
  /** Returns all intact rows, ordered by resource and then key. */
  load(): Iterable<PersistedRow>
  put(row: PersistedRow): void
  remove(resource: string, key: string, revision: number): void
  /** Forgets a damaged object that was recreated or deleted. Its saved copy is kept. */
  giveUp(name: ObjectName): void
  close(): void
}

/** Returns a persistence that saves nothing. Its `load` returns the rows of `content` once, and then drops them to free their memory. */
export function createMemoryPersistence(content?: StoreContent): Persistence {
  const rows = [...(content?.rows ?? [])]
  return {
    revision: content?.revision ?? 0,
    damaged: [],
    load: () => rows.splice(0),
    put: () => undefined,
    remove: () => undefined,
    giveUp: () => undefined,
    close: () => undefined,
  }
}
