/** Renews the forecasts of the pools every five minutes. That happens outside the reconcile, because it reads a pool's usage record. */
import type { ClusterPool, ForecastStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { optionsInForce } from '../../core/pool/resolve-options.ts'
import { SLOT_SECONDS } from '../../core/usage/depths.ts'
import type { Forecast } from '../../core/usage/forecast.ts'
import { HOUR_SECONDS } from '../../core/usage/history.ts'
import { forecastStatus, goalOf, type Learn, learnAnew, slotStart } from '../../core/usage/pool-forecast.ts'
import { toSeconds } from '../../core/usage/record.ts'
import { defaultCreatesOf, type UsageDeps, type UsageLog } from './usage-log.ts'

/** The pool's own settings need one, and its suggestions another. */
const MAX_LEARNED_PER_POOL = 2

export class Forecasts {
  readonly #deps: Omit<UsageDeps, 'client'>
  readonly #usage: UsageLog
  /** Both are by the UID of the pool. */
  readonly #learned = new Map<
    string,
    readonly { readonly key: string; readonly at: number; readonly forecast: Forecast }[]
  >()
  readonly #statuses = new Map<string, ForecastStatus>()
  readonly #listeners = new Set<(pool: ClusterPool) => void>()

  constructor(deps: Omit<UsageDeps, 'client'>, usage: UsageLog) {
    this.#deps = deps
    this.#usage = usage
    deps.caches.pools.on(({ type, object: { metadata } }) => {
      if (type === 'DELETED') for (const map of [this.#learned, this.#statuses]) map.delete(metadata.uid)
    })
  }

  of(pool: ClusterPool): ForecastStatus | undefined {
    return this.#statuses.get(pool.metadata.uid)
  }

  onRenewed(listener: (pool: ClusterPool) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Returns a `Learn` that keeps its result for an hour. A history that has begun anew, or has too little, is learned again. */
  learnerOf({ metadata: { uid } }: ClusterPool): Learn {
    return (history, goal, now) => {
      const { startSeconds: _varies, ...settings } = goal
      const key = JSON.stringify([settings, history.since])
      const all = this.#learned.get(uid) ?? []
      const others = all.filter((one) => one.key !== key).slice(0, MAX_LEARNED_PER_POOL - 1)
      const known = all.find((one) => one.key === key && now < one.at + HOUR_SECONDS && one.forecast.hasLearned)
      const { forecast, at } = known ?? { forecast: learnAnew(history, goal, now), at: now }
      this.#learned.set(uid, [{ key, at, forecast }, ...others])
      return forecast
    }
  }

  /** Renews all forecasts at the start of each slot, and after an edit of a pool that has one, until the signal aborts. */
  async keepRenewing(signal: AbortSignal): Promise<void> {
    const { caches, clock } = this.#deps
    let edited = new AbortController()
    const unsubscribe = caches.pools.on(({ object, old }) => {
      if (object.spec.forecast && object.metadata.generation !== old?.metadata.generation) edited.abort()
    })
    while (!signal.aborted) {
      edited = new AbortController()
      for (const pool of caches.pools.list()) await this.#renew(pool)
      const next = (slotStart(toSeconds(clock.now())) + SLOT_SECONDS) * 1000
      await clock.after(next - clock.now(), AbortSignal.any([signal, edited.signal]))
    }
    unsubscribe()
    this.#statuses.clear()
  }

  async #renew(pool: ClusterPool): Promise<void> {
    const { clock, log } = this.#deps
    const { spec, metadata } = pool
    if (spec.forecast === undefined) return
    try {
      const { history } = await this.#usage.read(pool)
      const goal = goalOf(spec, optionsInForce(pool, defaultCreatesOf(this.#deps, pool)), history)
      if (goal === undefined) return
      const now = toSeconds(clock.now())
      this.#statuses.set(metadata.uid, forecastStatus(this.learnerOf(pool)(history, goal, now), history, now))
      for (const listener of this.#listeners) listener(pool)
    } catch (err) {
      log.warn({ pool: metadata.name, err }, "cannot renew the pool's forecast")
    }
  }
}
