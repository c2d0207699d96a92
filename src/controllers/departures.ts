/**
 * Orders two kinds of write that take a pool member out of Ready: reserving it for a lease, and recycling it because it
 * is outdated. Each write has a precondition only on its own member. If they overlapped, one member's reservation could
 * be stored first, and another's recycle would then leave fewer Ready members than `minReadyDuringUpgrade`.
 */
import type { ClusterInstance } from '../api/v1alpha1/cluster-instance.ts'

export class Departures {
  /** The UIDs of the members whose reservation is being written. */
  readonly #reserving = new Set<string>()
  /** The recycle write that is in flight, by pool name. A pool has at most one, because it recycles members one after another. */
  readonly #recycling = new Map<string | undefined, Promise<unknown>>()

  /**
   * Writes a member's reservation once the pool's recycle write in flight, if any, has ended. Later recycles need not
   * be awaited, because they already count this member as taken.
   */
  async reserve({ metadata, spec }: ClusterInstance, write: () => Promise<unknown>): Promise<void> {
    this.#reserving.add(metadata.uid)
    try {
      const recycle = this.#recycling.get(spec.poolRef?.name)
      if (recycle !== undefined) await Promise.allSettled([recycle])
      await write()
    } finally {
      this.#reserving.delete(metadata.uid)
    }
  }

  isReserving({ metadata }: ClusterInstance): boolean {
    return this.#reserving.has(metadata.uid)
  }

  async recycle({ spec }: ClusterInstance, write: () => Promise<unknown>): Promise<void> {
    const written = write()
    this.#recycling.set(spec.poolRef?.name, written)
    try {
      await written
    } finally {
      this.#recycling.delete(spec.poolRef?.name)
    }
  }
}
