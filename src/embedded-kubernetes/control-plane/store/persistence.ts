/** Durable storage. The store writes here before it changes what it serves. */

export interface ObjectName {
  /** `plural.group`. */
  readonly resource: string
  /** `namespace/name`, or `name` of a cluster-scoped object. */
  readonly key: string
}

export interface PersistedRow extends ObjectName {
  readonly revision: number
  /** The object as JSON. */
  readonly text: string
}

export interface StoreContent {
  /** Ordered by resource and then key. */
  readonly rows: readonly PersistedRow[]
  readonly revision: number
}

/** A damaged object. Its content is unknown, so it is treated as neither present nor deleted. */
export interface DamagedObject extends ObjectName {
  /** What is wrong with it, as the end of a sentence. */
  readonly reason: string
  /** Folder that holds the damaged file as it was, and what could be read of the object. */
  readonly keptIn: string
}

/** `put` and `remove` are atomic and throw `StoreError` (`WriteFailed`) with nothing changed. */
export interface Persistence {
  /** The highest revision ever acknowledged. */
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

/** Keeps nothing. `load` releases the rows that it starts with. */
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
