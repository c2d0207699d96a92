/**
 * Records how each pool is used. Only the leader stores the record, once a minute. Every replica follows its own
 * caches, so that its answers also cover the time since the last write.
 */

import { isDeepStrictEqual } from 'node:util'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { runsContainers } from '../../api/v1alpha1/runs-containers.ts'
import type { Backend } from '../../backends/backend.ts'
import { limitingSetting, type SizeSetting } from '../../core/pool/limiting-setting.ts'
import { optionsInForce } from '../../core/pool/resolve-options.ts'
import { type FullRecord, withHistory } from '../../core/usage/history.ts'
import { lastKnown, notAhead, withoutFuture, withRightTimes, withStops } from '../../core/usage/lost-time.ts'
import {
  entryId,
  intactRecord,
  type LeaseEntry,
  leaseEntry,
  MAX_ENTRIES,
  type MemberEntry,
  memberEntry,
  mergeUsage,
  secondsAt,
  trimUsage,
  type UsageEntry,
  type UsageRecord,
} from '../../core/usage/record.ts'
import type { Change } from '../../kube/cache/informer.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import type { EventRecorder } from '../../kube/events/event-recorder.ts'
import type { Log } from '../../kube/log.ts'
import { readRecord, updateRecord, usageOf } from '../../kube/owned-record.ts'
import { BY_POOL, type ControllerCaches } from '../caches.ts'
import { UsageClock } from './usage-clock.ts'

export interface UsageDeps {
  readonly client: KubeClient
  readonly caches: ControllerCaches
  readonly backends: ReadonlyMap<string, Backend>
  readonly clock: Clock
  readonly log: Log
  readonly recorder: EventRecorder
  /** Whether the embedded members stop with this process, as under `kobe up`. */
  readonly stopsMembers?: boolean | undefined
}

interface Seen {
  since: number
  /**
   * The time before which entries were dropped from memory, or 0. The stored record may lack those entries, so the
   * merged record starts no earlier than this.
   */
  completeFrom: number
  readonly leases: Map<string, LeaseEntry>
  readonly members: Map<string, MemberEntry>
  isUnsaved: boolean
  /** When this process last began to store the record, or 0. */
  savedAt: number
  changesSinceTrim: number
}

const WRITE_INTERVAL_MS = 60_000
/** It exceeds the interval by the time that a write may take, so a busy pool causes no further writes. */
const MAX_UNSAVED_SECONDS = 70
/** How often the record of a quiet pool is stored if its members stop with Kobe. After a crash, the last write marks the stop. */
const QUIET_SAVE_SECONDS = 3_600
/** An entry stays in memory for this long even in the busiest pool, so that a write has added its hours to the history. */
const KEEP_SECONDS = 180

const recordOf = ({ since, leases, members }: Seen): UsageRecord => ({
  since,
  leases: [...leases.values()],
  members: [...members.values()],
})

const isDamaged = (stored: UsageRecord | null | undefined): boolean =>
  stored !== undefined && intactRecord(stored) === undefined

export const defaultCreatesOf = ({ backends }: Pick<UsageDeps, 'backends'>, { spec }: ClusterPool): number =>
  backends.get(spec.backend.type)?.capabilities(spec.backend).maxConcurrentCreates ?? 1

export class UsageLog {
  readonly #deps: UsageDeps
  readonly #clock: UsageClock
  #startedAt: number
  /** The usage that this process has observed, by pool UID. */
  readonly #seen = new Map<string, Seen>()
  /** Its abort ends the wait for the next write. */
  #saveSoon = new AbortController()

  constructor(deps: UsageDeps) {
    this.#deps = deps
    this.#clock = new UsageClock(deps.clock, () => this.#afterJump())
    this.#startedAt = this.#now()
    deps.caches.pools.on((change) => this.#seePool(change))
    deps.caches.leases.on(({ type, object }) => this.#seeLease(object, type === 'DELETED'))
    deps.caches.instances.on(({ type, object }) => this.#seeMember(object, type === 'DELETED'))
  }

  /**
   * Returns a pool's stored usage record, merged with what this process has observed.
   * @throws KubeError if the stored record cannot be read
   */
  async read(pool: ClusterPool): Promise<FullRecord> {
    const stored = await readRecord<UsageRecord>(this.#deps.client, usageOf(pool))
    const seen = this.#seen.get(pool.metadata.uid)
    // The next write reports the damage, and a pool without leases would otherwise never have one.
    if (seen && isDamaged(stored)) seen.isUnsaved = true
    return this.#merged(pool, stored)
  }

  /** Stores the records that have changed, once a minute, until the signal aborts. */
  async keepSaving(client: KubeClient, signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#deps.clock.after(WRITE_INTERVAL_MS, AbortSignal.any([signal, this.#saveSoon.signal]))
      if (signal.aborted) return
      this.#saveSoon = new AbortController()
      await this.save(client)
    }
  }

  /** Stores the usage records before this process stops, with the time until which their members have run. */
  async saveAtEnd(): Promise<void> {
    for (const seen of this.#seen.values()) seen.savedAt = 0
    await this.save()
  }

  /** Stores the usage records that have changed. A failure is logged, and the next call tries again. */
  async save(client = this.#deps.client): Promise<void> {
    const { caches, log } = this.#deps
    for (const pool of caches.pools.list()) {
      const seen = this.#seen.get(pool.metadata.uid)
      if (seen === undefined || pool.metadata.deletionTimestamp !== undefined) continue
      const isOld = this.#now() >= seen.savedAt + QUIET_SAVE_SECONDS
      if (!seen.isUnsaved && !(isOld && this.#stopsMembersOf(pool))) continue
      seen.isUnsaved = false
      seen.savedAt = this.#now()
      try {
        await updateRecord<UsageRecord>(client, usageOf(pool), (stored) => {
          if (isDamaged(stored)) this.#warnOfDamage(pool)
          return this.#merged(pool, stored)
        })
      } catch (err) {
        seen.isUnsaved = true
        log.warn({ pool: pool.metadata.name, err }, "cannot store the pool's usage")
      }
    }
  }

  #warnOfDamage(pool: ClusterPool): void {
    const message = "the pool's usage record is damaged, so its hours and its forecast begin anew"
    this.#deps.log.warn({ pool: pool.metadata.name }, message)
    this.#deps.recorder.record(pool, { type: 'Warning', reason: Reason.UsageRecordDamaged, message })
  }

  #now(): number {
    return this.#clock.now()
  }

  #stopsMembersOf({ spec: { backend } }: ClusterPool): boolean {
    return this.#deps.stopsMembers === true && backend.type === 'embedded' && !runsContainers(backend)
  }

  #afterJump(): void {
    const now = this.#now()
    this.#startedAt = Math.min(this.#startedAt, now)
    for (const seen of this.#seen.values()) {
      Object.assign(seen, {
        isUnsaved: true,
        since: Math.min(seen.since, now),
        completeFrom: Math.min(seen.completeFrom, now),
      })
      for (const entries of [seen.leases, seen.members] as Map<string, UsageEntry>[])
        for (const entry of entries.values()) entries.set(entry.id, withRightTimes(entry, now))
    }
  }

  #merged(pool: ClusterPool, stored: UsageRecord | null | undefined): FullRecord {
    const [now, agedAt] = [this.#now(), this.#clock.agedAt()]
    const seen = this.#seen.get(pool.metadata.uid)
    const intact = intactRecord(stored)
    const stopped = this.#stopsMembersOf(pool) ? [{ from: intact ? lastKnown(intact) : 0, to: this.#startedAt }] : []
    const all = mergeUsage(intact, seen ? recordOf(seen) : { since: now, leases: [], members: [] })
    const counted = withHistory(withStops(notAhead(all, now), [...stopped, ...this.#clock.stops]), now, agedAt)
    const merged = withoutFuture(counted, now)
    const history = isDamaged(stored) ? { ...merged.history, isAfterDamage: true as const } : merged.history
    return trimUsage({ ...merged, history, since: Math.max(merged.since, seen?.completeFrom ?? 0) }, agedAt)
  }

  #seePool({ type, object: pool }: Change<ClusterPool>): void {
    const { uid, name, creationTimestamp } = pool.metadata
    const seen = this.#seen.get(uid)
    if (type === 'DELETED') this.#seen.delete(uid)
    else if (seen === undefined) {
      const since = Math.max(this.#startedAt, Math.min(this.#now(), secondsAt(creationTimestamp) ?? 0))
      this.#seen.set(uid, {
        since,
        completeFrom: 0,
        leases: new Map(),
        members: new Map(),
        isUnsaved: false,
        savedAt: 0,
        changesSinceTrim: 0,
      })
      // The informers sync in any order, so this pool's leases and members may have arrived before the pool itself.
      for (const lease of this.#deps.caches.leases.byIndex(BY_POOL, name)) this.#seeLease(lease, false)
      for (const member of this.#deps.caches.instances.byIndex(BY_POOL, name)) this.#seeMember(member, false)
    }
  }

  #seeLease(lease: ClusterLease, isDeleted: boolean): void {
    const pool = this.#deps.caches.pools.get(lease.metadata.namespace, lease.spec.poolRef)
    const seen = pool && this.#seen.get(pool.metadata.uid)
    if (pool === undefined || seen === undefined) return
    const now = this.#now()
    const known = seen.leases.get(entryId(lease.metadata.uid))
    const stamped = leaseEntry(lease, { known, isDeleted, now }, (place) => this.#settingAt(pool, place))
    const entry = withRightTimes(stamped, now, known, this.#clock.lag)
    if (isDeepStrictEqual(known, entry)) return
    seen.leases.set(entry.id, entry)
    this.#changed(seen)
    // A quiet pool writes nothing while a lease runs. A crash before the next write would lose all of that time.
    const { boundAt, endedAt } = entry
    if (boundAt === undefined || endedAt === undefined || known?.endedAt !== undefined) return
    if (endedAt - Math.max(boundAt, seen.savedAt) > MAX_UNSAVED_SECONDS) this.#saveSoon.abort()
  }

  #settingAt(pool: ClusterPool, place: number): SizeSetting {
    // Ready members are counted as in use too, because the status may still show a member as Ready that an earlier
    // lease in the queue has taken.
    const { leased = 0, quarantined = 0, ready = 0 } = pool.status ?? {}
    return limitingSetting(
      optionsInForce(pool, defaultCreatesOf(this.#deps, pool)),
      place,
      leased + quarantined + ready,
    )
  }

  #seeMember(instance: ClusterInstance, isDeleted: boolean): void {
    const { metadata, spec } = instance
    const pool = spec.poolRef && this.#deps.caches.pools.get(metadata.namespace, spec.poolRef.name)
    const seen = pool && this.#seen.get(spec.poolRef?.uid ?? pool.metadata.uid)
    if (pool === undefined || seen === undefined) return
    const now = this.#now()
    const known = seen.members.get(entryId(metadata.uid))
    const stamped = memberEntry(instance, { known, isDeleted, now })
    if (stamped === undefined) return
    const entry = withRightTimes(stamped, now, known, this.#clock.lag)
    seen.members.set(entry.id, entry)
    // Only the end of a member's idle time needs to be stored. The entry of a member that is still idle is rebuilt from
    // its ClusterInstance after a restart.
    if (entry.endedAt !== known?.endedAt) this.#changed(seen)
  }

  #changed(seen: Seen): void {
    seen.isUnsaved = true
    seen.changesSinceTrim += 1
    if (seen.changesSinceTrim < MAX_ENTRIES) return
    seen.changesSinceTrim = 0
    const since = Math.min(trimUsage(recordOf(seen), this.#clock.agedAt()).since, this.#now() - KEEP_SECONDS)
    if (since <= seen.since) return
    seen.completeFrom = since
    for (const entries of [seen.leases, seen.members] as Map<string, UsageEntry>[])
      for (const { id, endedAt = since } of entries.values()) if (endedAt < since) entries.delete(id)
  }
}
