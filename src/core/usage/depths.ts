/**
 * Finds how deep into a pool each request has reached. A request's *depth* is the number of members that have been
 * taken and not yet replaced, its own included. A pool of at least that size serves it at once.
 */
import { offsetIntervals } from '../weekly/time-zone.ts'
import { BIN_SECONDS, binsOf, DAY_SECONDS } from './history.ts'
import type { History } from './record.ts'

export const SLOT_SECONDS = 300
export const SLOTS_PER_DAY = DAY_SECONDS / SLOT_SECONDS

export interface Supply {
  readonly startSeconds: number
  readonly maxConcurrentCreates: number
  readonly ceiling: number
  readonly timeZone: string
}

/** Each size is this much larger than the last, so that a large pool costs little more to forecast than a small one. */
const GROWTH = 1.05

/** Returns the sizes between which a forecast chooses, from 0 to the pool's limit. */
function sizesUpTo(ceiling: number): number[] {
  const sizes = [0]
  for (let size = 0; size < ceiling; sizes.push(size))
    size = Math.min(ceiling, Math.max(size + 1, Math.round(size * GROWTH)))
  return sizes
}

/** Returns a function that gives the slot of a time. Slots are numbered by the local clock, so that habits keep theirs when it changes. */
function slotsIn(timeZone: string, from: number, to: number): (at: number) => number {
  const offsets = offsetIntervals(timeZone, { start: from * 1000, end: (to + 1) * 1000 })
  const changes = offsets.filter(({ offsetMs }, at) => offsetMs !== offsets[at - 1]?.offsetMs)
  return (at) => {
    const { offsetMs = 0 } = changes.findLast(({ start }) => start <= at * 1000) ?? changes[0] ?? {}
    return Math.floor((at + offsetMs / 1000) / SLOT_SECONDS)
  }
}

/** Calls `see` for the requests that have come together. They have reached the depths above `from`, up to `to`. */
function replayBins(
  bins: readonly [number, number][],
  supply: Supply,
  see: (bin: number, from: number, to: number) => void,
): void {
  const startBins = Math.max(1, Math.round(supply.startSeconds / BIN_SECONDS + 0.5))
  // Members that start within a bin can be created several times in it.
  const rounds = Math.max(1, Math.floor(BIN_SECONDS / supply.startSeconds))
  const places = supply.maxConcurrentCreates * rounds
  const starting: { readonly readyIn: number; readonly count: number }[] = []
  let [creating, waiting] = [0, 0]
  function begin(bin: number): void {
    const count = Math.min(waiting, places - creating)
    if (count > 0) starting.push({ readyIn: bin + startBins, count })
    creating += count
    waiting -= count
  }
  for (const [bin, count] of bins) {
    for (let first = starting[0]; first !== undefined && first.readyIn <= bin; first = starting[0]) {
      starting.shift()
      creating -= first.count
      begin(first.readyIn)
    }
    // The requests of a bin count as spread over its rounds. Otherwise jobs that one member has served in a row would
    // look like a burst.
    const together = Math.ceil(count / rounds)
    for (let left = count; left > 0; left -= together)
      see(bin, creating + waiting, creating + waiting + Math.min(together, left))
    waiting += count
    begin(bin)
  }
}

/** The requests of a period, by slot and by level. Level n has the depths that `sizes[n]` serves, and no smaller size. */
export class Depths {
  readonly sizes: readonly number[]
  readonly slotOf: (at: number) => number
  readonly first: number
  readonly last: number
  /** Running sums over the slots, so that any window takes one subtraction. Level 0 counts the slots themselves. */
  readonly #sums: Uint32Array

  constructor(history: History, supply: Supply, from: number, to: number) {
    const sizes = sizesUpTo(supply.ceiling)
    this.slotOf = slotsIn(supply.timeZone, from, to + DAY_SECONDS)
    this.first = this.slotOf(from)
    this.last = Math.max(this.first, this.slotOf(to))
    const bins = history.days
      .filter(({ day }) => (day + 1) * DAY_SECONDS > from)
      .flatMap(binsOf)
      .filter(([bin]) => (bin + 1) * BIN_SECONDS > from && bin * BIN_SECONDS <= to)
    let deepest = 0
    replayBins(bins, supply, (_bin, _from, depth) => (deepest = Math.max(deepest, depth)))
    this.sizes = sizes.filter((_size, level) => (sizes[level - 1] ?? -1) < deepest)
    const width = this.sizes.length
    this.#sums = new Uint32Array((this.last - this.first + 2) * width)
    replayBins(bins, supply, (bin, above, depth) => this.#add(this.slotOf(bin * BIN_SECONDS), above, depth))
    for (let at = width; at < this.#sums.length; at++)
      this.#sums[at] = (this.#sums[at] ?? 0) + (this.#sums[at - width] ?? 0) + Number(at % width === 0)
  }

  #add(slot: number, above: number, depth: number): void {
    const { sizes } = this
    const row = (Math.min(Math.max(slot, this.first), this.last) - this.first + 1) * sizes.length
    for (let level = 1; level < sizes.length && (sizes[level - 1] ?? 0) < depth; level++) {
      const count = Math.min(depth, sizes[level] ?? 0) - Math.max(above, sizes[level - 1] ?? 0)
      if (count > 0) this.#sums[row + level] = (this.#sums[row + level] ?? 0) + count
    }
  }

  /** Adds the counts of the slots from `from` until before `to`, times `weight`, to `total`, and returns that. */
  addTo(total: Float64Array, from: number, to: number, weight = 1): Float64Array {
    const rowOf = (slot: number): number =>
      (Math.min(Math.max(slot, this.first), this.last + 1) - this.first) * total.length
    const [start, end] = [rowOf(from), rowOf(to)]
    for (let level = 0; level < total.length; level++)
      total[level] = (total[level] ?? 0) + weight * ((this.#sums[end + level] ?? 0) - (this.#sums[start + level] ?? 0))
    return total
  }

  counts(from: number, to: number): Float64Array {
    return this.addTo(new Float64Array(this.sizes.length), from, to)
  }
}
