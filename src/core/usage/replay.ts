/**
 * Predicts how a pool with other settings would have served the recorded leases. It imitates `pool/target.ts` and the
 * scale-up and scale-down rules using only counts, because one suggestion takes dozens of replays.
 * The replay assumes that members start equally fast, however many start together.
 * `test/e2e/pools/sizing.test.ts` compares it with the real controllers. Times are in seconds.
 */
import type { PoolOptions } from '../pool/resolve-options.ts'
import { type Stop, usableSeconds } from './record.ts'

interface Job {
  readonly at: number
  readonly seconds: number
}

export interface Demand {
  readonly from: number
  readonly to: number
  /** The requests for a cluster during the period, oldest first. */
  readonly jobs: readonly Job[]
  /** The end times of the leases that were already active when the period began. */
  readonly heldUntil: readonly number[]
  readonly startSeconds: number
  readonly recycleSeconds: number
  readonly stops?: readonly Stop[] | undefined
  /** The sizes that the pool's schedule or forecast puts in force, in order. They replace the `warm` of the settings. */
  readonly sizes?: readonly { readonly from: number; readonly size: number }[]
}

export interface Prediction {
  /** The waiting time of each job that got a member, in seconds. */
  readonly waits: readonly number[]
  readonly timedOut: number
  readonly idleSeconds: number
  /** The members that were removed as surplus, without a lease. */
  readonly neverLeased: number
}

const NEVER = Number.POSITIVE_INFINITY

/** A list of times that is kept in ascending order. */
class Times {
  readonly #times: number[] = []

  get size(): number {
    return this.#times.length
  }

  get first(): number {
    return this.#times[0] ?? NEVER
  }

  add(time: number, count = 1): void {
    for (let left = count; left > 0; left -= 1)
      this.#times.splice(this.#times.findLastIndex((other) => other <= time) + 1, 0, time)
  }

  /** Removes up to `most` entries that are no later than `time`, and returns how many it removed. */
  take(time: number, most = NEVER): number {
    let count = 0
    for (; count < most && this.first <= time; count += 1) this.#times.shift()
    return count
  }
}

export function replay(
  { from, to, jobs, heldUntil, startSeconds, recycleSeconds, sizes = [], stops }: Demand,
  options: PoolOptions,
): Prediction {
  const { ceiling, maxConcurrentCreates, scaleUpThreshold } = options
  const timeout = (options.queueTimeoutMs ?? NEVER) / 1000
  const surplusSeconds = (options.scaleDownAfterMs ?? 0) / 1000
  // Each list has one time per member. In `ready` it is when the member became idle. In the other lists it is when the
  // member will leave that state.
  const ready = new Times()
  const creating = new Times()
  const used = new Times()
  const recentlyLeased = new Times()
  const waits: number[] = []
  // The queue consists of the jobs from index `head` up to, but not including, `tail`.
  let head = 0
  let tail = 0
  let idleSeconds = 0
  let neverLeased = 0
  // The sizes before this index have come into force.
  let change = 0
  function warmAt(now: number): number {
    while ((sizes[change]?.from ?? NEVER) <= now) change += 1
    return sizes[change - 1]?.size ?? options.warm
  }
  const arrival = (index: number): number => jobs[index]?.at ?? NEVER

  function serve(now: number): void {
    while (arrival(tail) <= now) tail += 1
    while (head < tail && arrival(head) + timeout <= now) head += 1
    for (; head < tail && ready.take(now, 1) === 1; head += 1) {
      const seconds = jobs[head]?.seconds ?? 0
      waits.push(now - arrival(head))
      used.add(now + seconds + recycleSeconds)
      recentlyLeased.add(now + Math.min(seconds, surplusSeconds))
    }
  }

  /** Starts and removes members as the pool's rules would, and returns when the next surplus member is due for removal. */
  function scale(now: number): number {
    used.take(now)
    recentlyLeased.take(now)
    const target = warmAt(now) + tail - head + (ready.size > scaleUpThreshold ? 0 : recentlyLeased.size)
    const room = Math.min(target - ready.size, ceiling - used.size - ready.size, maxConcurrentCreates)
    creating.add(now + startSeconds, room - creating.size)
    const surplus = ready.take(now - surplusSeconds, ready.size - target)
    used.add(now + recycleSeconds, surplus)
    neverLeased += surplus
    return ready.size > target ? ready.first + surplusSeconds : NEVER
  }

  for (const end of heldUntil) used.add(end + recycleSeconds)
  ready.add(from, Math.min(warmAt(from), ceiling - used.size))
  for (let now = from; now < to || (head < jobs.length && now < NEVER);) {
    ready.add(now, creating.take(now))
    serve(now)
    const next = Math.min(
      scale(now),
      sizes[change]?.from ?? NEVER,
      arrival(tail),
      arrival(head) + timeout,
      creating.first,
      used.first,
      recentlyLeased.first,
    )
    idleSeconds += ready.size * usableSeconds(now, Math.min(next, to), stops)
    now = Math.max(next, now + 1)
  }
  return { waits, timedOut: jobs.length - waits.length, idleSeconds, neverLeased }
}
