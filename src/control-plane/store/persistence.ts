/** Where objects outlive the process. The store writes here first and only then changes what it serves. */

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
  /** Found now or at an earlier start, and not given up since. */
  readonly damaged: readonly DamagedObject[]
  /** All whole rows, ordered by resource, then key. */
  load(): Iterable<PersistedRow>
  put(row: PersistedRow): void
  remove(resource: string, key: string, revision: number): void
  /** A damaged object was replaced, or is not missed. What was kept of it stays. */
  giveUp(name: ObjectName): void
  close(): void
}

/** Keeps nothing. */
export function createMemoryPersistence(): Persistence {
  return {
    revision: 0,
    damaged: [],
    load: () => [],
    put: () => undefined,
    remove: () => undefined,
    giveUp: () => undefined,
    close: () => undefined,
  }
}
