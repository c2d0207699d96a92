/** Counts the size of all stored objects, and refuses the writes that would take it past the limit. */
import type { Entry, StoreEvent } from './entry.ts'
import { StoreError } from './store-error.ts'

const MIB = 1 << 20
/**
 * The most that an update may grow an object and still be allowed slightly beyond the storage limit. Controllers must
 * update status, scale down and renew their Leases before a deletion can finish and free space.
 */
const SMALL_GROWTH = 4096
/** The fraction of the storage limit by which small updates may exceed it. */
const RESERVE = 0.1

export class StorageLimit {
  readonly #limit: number
  /**
   * The limit for small updates. If the store was already above its limit at startup, because the limit was higher
   * before, the reserve is added to that size instead.
   */
  readonly #limitWithReserve: number
  #used: number

  constructor(limit: number, used: number) {
    this.#limit = limit
    this.#limitWithReserve = Math.max(limit, used) + limit * RESERVE
    this.#used = used
  }

  count({ type, entry, previous }: StoreEvent): void {
    this.#used += (type === 'DELETED' ? 0 : entry.text.length) - (previous?.text.length ?? 0)
  }

  /**
   * @throws StoreError `Full` if the write adds data and the stored objects would then exceed the limit. Small updates
   * may use the reserve.
   */
  requireRoom(entry: Entry, previous: Entry | undefined): void {
    const growth = entry.text.length - (previous?.text.length ?? 0)
    const isSmallUpdate = previous !== undefined && growth <= SMALL_GROWTH
    if (growth <= 0 || this.#used + growth <= (isSmallUpdate ? this.#limitWithReserve : this.#limit)) return
    const [used, limit] = [this.#used, this.#limit].map((bytes) => Math.round(bytes / MIB))
    throw new StoreError(
      'Full',
      `the cluster is full: its objects take ${used} MiB, and this write would pass the limit of ${limit} MiB. Delete objects to make room`,
    )
  }
}
