/**
 * Keeps entries in key order, in small immutable chunks. A write copies one chunk and a snapshot copies the list of
 * chunks, so both stay cheap with a million entries.
 */
import type { Entry } from './entry.ts'

const CHUNK_SIZE = 256

export class SortedEntries {
  /** The entries in key order, split into chunks, none of which is empty. */
  readonly #chunks: (readonly Entry[])[]
  readonly #chunkSize: number

  constructor(chunkSize = CHUNK_SIZE, chunks: (readonly Entry[])[] = []) {
    this.#chunkSize = chunkSize
    this.#chunks = chunks
  }

  /** Returns a cheap copy. Later writes to the copy and to the original do not affect each other. */
  snapshot(): SortedEntries {
    return new SortedEntries(this.#chunkSize, this.#chunks.slice())
  }

  set(entry: Entry): void {
    const { index, chunk, at } = this.#locate(entry.key)
    const next = chunk.toSpliced(at, chunk[at]?.key === entry.key ? 1 : 0, entry)
    const half = next.length >>> 1
    if (next.length > this.#chunkSize) this.#chunks.splice(index, 1, next.slice(0, half), next.slice(half))
    else this.#chunks[index] = next
  }

  delete(key: string): void {
    const { index, chunk, at } = this.#locate(key)
    if (chunk[at]?.key !== key) return
    if (chunk.length === 1) this.#chunks.splice(index, 1)
    else this.#chunks[index] = chunk.toSpliced(at, 1)
  }

  /**
   * Yields the entries whose keys have the prefix and come after `after`. Take a snapshot first if writes may happen
   * during the iteration.
   */
  *range(prefix: string, after = ''): Generator<Entry> {
    let { index, at } = this.#locate(firstKey(prefix, after))
    for (; index < this.#chunks.length; index += 1, at = 0) {
      for (const entry of this.#chunks[index]?.slice(at) ?? []) {
        if (!entry.key.startsWith(prefix)) return
        yield entry
      }
    }
  }

  /** Returns the number of entries that `range` would yield, without visiting them. */
  count(prefix: string, after: string): number {
    return Math.max(0, this.#rank(`${prefix}\uffff`) - this.#rank(firstKey(prefix, after)))
  }

  #rank(key: string): number {
    const { index, at } = this.#locate(key)
    return this.#chunks.slice(0, index).reduce((sum, chunk) => sum + chunk.length, at)
  }

  /** Returns the chunk and the position in it where the key is, or would be inserted. */
  #locate(key: string): { index: number; chunk: readonly Entry[]; at: number } {
    const index = Math.max(0, partitionPoint(this.#chunks, ([first]) => first !== undefined && first.key <= key) - 1)
    const chunk = this.#chunks[index] ?? []
    return { index, chunk, at: partitionPoint(chunk, (entry) => entry.key < key) }
  }
}

const firstKey = (prefix: string, after: string): string => (after > prefix ? `${after}\0` : prefix)

/** Returns the index of the first item for which `isBefore` is false, by binary search. */
export function partitionPoint<T>(items: readonly T[], isBefore: (item: T) => boolean): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (isBefore(items[middle] as T)) low = middle + 1
    else high = middle
  }
  return low
}
