/** Counts the size of all stored objects, and refuses the writes that would take it past the limit. */
import type { Entry, StoreEvent } from './entry.ts'
import { StoreError } from './store-error.ts'

const MIB = 1 << 20
/** Controllers update status, scale down and renew their Leases before they let an object go. Such an update adds little. */
const SMALL_GROWTH = 4096
/** The part of the limit by which small updates may pass it. */
const RESERVE = 0.1

export class StorageLimit {
  readonly #limit: number
  /** Data that was stored under a higher limit, or none, gets its reserve too. */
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

  /** @throws StoreError `Full` */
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
