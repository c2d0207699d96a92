/**
 * Shares the operator's heap among the caches of its managed clusters, so that one large cluster cannot make the
 * process run out of memory.
 */

import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { CacheSize } from './cache-size.ts'

const MIB = 2 ** 20
/** The share of the heap that the caches of all managed clusters may use. The rest is for pools, plans and garbage. */
const HEAP_SHARE = 0.45
/**
 * The share of the heap that live objects may use. Beyond it, the process spends its time collecting garbage, and a
 * relist could make it run out of memory.
 */
const MAX_LIVE_SHARE = 0.7
/**
 * The share of the heap by which the caches' estimated size must change before the real heap is measured again.
 * Measuring is rationed because it forces a garbage collection, which pauses the process.
 */
const MEASURE_EVERY_SHARE = 0.02
/**
 * The factor by which a refused cluster's size is overestimated when it is considered again. Without it, a cluster near
 * the limit would be accepted and refused in turn as its pod count varies.
 */
const MARGIN = 1.1

export interface Allotment {
  readonly size: CacheSize
  /** Reports whether this cluster's caches would fit in the heap together with those of the accepted clusters. */
  fits(): boolean
  /** Returns a message that says how much memory the cluster needs, and how to give the operator that much. */
  describe(): string
  release(): void
}

interface Holder {
  /**
   * Reports whether the cluster's caches have been in sync, or it has a running operation. Such a cluster is refused
   * only if the measured heap is nearly full, never on the size estimate alone.
   */
  isEstablished(): boolean
  /** Called when the cluster does not fit in memory. It must stop the cluster's caches from growing. */
  refuse(): void
}

const roundUp = (bytes: number, stepMiB: number): number => Math.ceil(bytes / MIB / stepMiB) * stepMiB

/**
 * Returns the heap limit in bytes. It prefers `--max-old-space-size` to V8's `heap_size_limit`, which adds up to 192
 * MiB for new objects and so overstates a small limit.
 */
export function heapLimit(nodeOptions = ''): number {
  const flags = [...`${nodeOptions} ${process.execArgv.join(' ')}`.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)]
  return Number(flags.at(-1)?.[1]) * MIB || getHeapStatistics().heap_size_limit
}

/**
 * Reports whether live objects use more than `bytes` of the heap. V8's figure includes garbage, so a figure above the
 * limit is read again after a forced collection.
 */
function isLiveHeapAbove(bytes: number): boolean {
  if (getHeapStatistics().used_heap_size <= bytes) return false
  setFlagsFromString('--expose-gc')
  runInNewContext('gc()')
  return getHeapStatistics().used_heap_size > bytes
}

export class MemoryBudget {
  readonly #heapBytes: number
  readonly #isHeapAbove: typeof isLiveHeapAbove
  readonly #accepted = new Map<CacheSize, Holder>()
  #estimateAtMeasurement = 0

  constructor(heapBytes: number, isHeapAbove = isLiveHeapAbove) {
    this.#heapBytes = heapBytes
    this.#isHeapAbove = isHeapAbove
  }

  get #used(): number {
    return [...this.#accepted.keys()].reduce((sum, { bytes }) => sum + bytes, 0)
  }

  /**
   * Starts tracking the size of one cluster's caches. Without a holder, the cluster is only measured and does not count
   * against the budget.
   */
  allot(holder: Holder | undefined): Allotment {
    const size = new CacheSize(() => this.#enforce())
    if (holder !== undefined) this.#accepted.set(size, holder)
    const wanted = (): number => this.#used + size.bytes * MARGIN
    return {
      size,
      fits: () => !size.isListing && wanted() <= this.#heapBytes * HEAP_SHARE,
      describe() {
        // The figures are rounded up coarsely, so that this status message does not change with every new pod.
        const heapMiB = roundUp(wanted() / HEAP_SHARE, 128)
        return `the cluster does not fit in the operator's memory, where its objects would take about ${roundUp(size.bytes, 10)} MiB: give the operator ${2 * heapMiB} MiB and NODE_OPTIONS=--max-old-space-size=${heapMiB}`
      },
      release: () => this.#accepted.delete(size),
    }
  }

  #enforce(): void {
    if (this.#used <= this.#heapBytes * HEAP_SHARE) return
    const largestFirst = [...this.#accepted].sort(([a], [b]) => b.bytes - a.bytes)
    const newcomer = largestFirst.find(([{ bytes }, one]) => bytes > 0 && !one.isEstablished())
    if (newcomer === undefined && !this.#isHeapFull()) return
    const [size, holder] = newcomer ?? largestFirst[0] ?? []
    if (size !== undefined) this.#accepted.delete(size)
    holder?.refuse()
  }

  #isHeapFull(): boolean {
    if (Math.abs(this.#used - this.#estimateAtMeasurement) < this.#heapBytes * MEASURE_EVERY_SHARE) return false
    this.#estimateAtMeasurement = this.#used
    return this.#isHeapAbove(this.#heapBytes * MAX_LIVE_SHARE)
  }
}
