/** Shares the operator's heap among the caches of its managed clusters, so that one of them cannot end the process. */

import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { CacheSize } from './cache-size.ts'

const MIB = 2 ** 20
/** The rest is for pools, plans and garbage. */
const HEAP_SHARE = 0.45
/** With more of the heap in use, the process spends its time collecting garbage, and a new list could end it. */
const MAX_LIVE_SHARE = 0.7
/** A measurement pauses the process, so the estimate has to change by this share of the heap before the next one. */
const MEASURE_EVERY_SHARE = 0.02
/** A refused cluster needs this much spare room to be accepted again, or it would come and go with its pods. */
const MARGIN = 1.1

export interface Allotment {
  readonly size: CacheSize
  /** Whether the cluster would fit beside those that are accepted. */
  fits(): boolean
  /** What the cluster needs, and how to provide it. */
  describe(): string
  release(): void
}

interface Holder {
  /** Whether the cluster has been in sync, or has a running operation. The estimate alone refuses only other clusters. */
  isEstablished(): boolean
  /** Must stop the caches from growing. */
  refuse(): void
}

const roundUp = (bytes: number, stepMiB: number): number => Math.ceil(bytes / MIB / stepMiB) * stepMiB

/** V8's own figure includes up to 192 MiB for new objects, which matters once a flag has made the rest small. */
export function heapLimit(nodeOptions = ''): number {
  const flags = [...`${nodeOptions} ${process.execArgv.join(' ')}`.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)]
  return Number(flags.at(-1)?.[1]) * MIB || getHeapStatistics().heap_size_limit
}

/** V8's figure includes garbage, so a high one is read again after a collection. */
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

  /** Without a holder, the cluster is only measured. */
  allot(holder: Holder | undefined): Allotment {
    const size = new CacheSize(() => this.#enforce())
    if (holder !== undefined) this.#accepted.set(size, holder)
    const wanted = (): number => this.#used + size.bytes * MARGIN
    return {
      size,
      fits: () => !size.isListing && wanted() <= this.#heapBytes * HEAP_SHARE,
      describe() {
        // The figures are coarse, so that the status does not change with every pod.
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
