/**
 * The explorer's world of one pool, with its real controllers and invariants, on a virtual clock. Reconciles run in a fixed order.
 * Clusters boot in 20 s, and are gone 5 s after the first destroy.
 */
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import type { PoolSpec, PoolStatus } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { type Bucket, bucketOf } from '../../../src/core/pool/member.ts'
import { type LeaseOptions, SECOND } from '../../support/fixtures/builders.ts'
import { addLease, editPool, release } from '../pools/disturbances.ts'
import { inputsOf, type Pass, run, subjectsOf } from '../pools/pass.ts'
import { newWorld, violationsOf } from '../pools/pool-model.ts'
import { restarted } from '../pools/steps.ts'
import {
  type Cluster,
  type ControllerName,
  memberChanged,
  named,
  setCluster,
  type Thing,
  type World,
} from '../pools/world.ts'

const MAX_ROUNDS = 200

export class TimedWorld {
  state: World
  /** The name of the object of each write of the operator. */
  readonly writes: string[] = []
  /** The reasons of the notes above the level Debug. */
  readonly reasons = new Set<string>()
  /** The operator dies after the write with this index, and starts again. */
  crashAt = -1
  isHostFull = false
  /** When a cluster leaves its state, by state and UID. */
  readonly #ends = new Map<string, number>()
  /** The objects whose last reconcile did nothing. */
  readonly #idle = new WeakMap<Thing, { readonly inputs: readonly unknown[]; readonly until: number }>()
  #wakeAt = 0

  constructor(spec: Partial<PoolSpec>) {
    this.state = newWorld({ name: 'timed', spec, budget: {} })
  }

  get status(): PoolStatus {
    return this.state.pool!.status!
  }

  /** The cluster versions of the members in a bucket, sorted. */
  versions(bucket: Bucket): string[] {
    const members = this.state.instances.filter((member) => bucketOf(member) === bucket)
    return members.map(({ status }) => status?.createdWith?.cluster?.version ?? 'unstamped').sort()
  }

  lease(name: string): ClusterLease | undefined {
    return named(this.state.leases, name)
  }

  claim(name: string, options: LeaseOptions = {}): void {
    this.state = addLease(this.state, { name, ...options })
  }

  release(name: string): void {
    this.state = release(this.state, name)
  }

  edit(change: (spec: PoolSpec) => PoolSpec): void {
    this.state = editPool(this.state, change(this.state.pool!.spec))
  }

  /** Lets time pass, and returns what was seen meanwhile. @throws Error if an invariant is violated */
  async advance(ms: number): Promise<{ leastReady: number; most: number; phases: Set<unknown> }> {
    const seen = { leastReady: Number.POSITIVE_INFINITY, most: 0, phases: new Set() }
    for (const end = this.state.now + ms; ; this.state = { ...this.state, now: Math.min(this.#wakeAt, end) }) {
      await this.settle()
      seen.leastReady = Math.min(seen.leastReady, this.versions('ready').length)
      seen.most = Math.max(seen.most, this.state.instances.length)
      seen.phases.add(this.state.pool?.status?.phase)
      if (this.state.now >= end) return seen
    }
  }

  /** Reconciles until a whole round changes nothing. */
  async settle(): Promise<void> {
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      const before = this.state
      this.#wakeAt = Number.POSITIVE_INFINITY
      for (const [uid, cluster] of before.clusters) this.#move(uid, cluster)
      for (const [controller, objects] of subjectsOf(before))
        for (const object of objects) this.#wakeAt = Math.min(this.#wakeAt, await this.#reconcile(controller, object))
      if (this.state === before) return
    }
    throw new Error(`the world did not come to rest within ${MAX_ROUNDS} rounds`)
  }

  /** As in a work queue, an idle object waits for a change or for the time that it asked for. Returns that time. */
  async #reconcile(controller: ControllerName, object: Thing): Promise<number> {
    const start = this.state
    const [inputs, idle] = [inputsOf(start, controller, object.metadata.uid), this.#idle.get(object)]
    if (idle && start.now < idle.until && inputs.every((input, at) => input === idle.inputs[at])) return idle.until
    const pass = await run({ controller, name: object.metadata.name, start })
    const until = start.now + (pass.requeueAfterMs || Number.POSITIVE_INFINITY)
    if (pass.end === start) this.#idle.set(object, { inputs, until })
    this.#accept(pass)
    return until
  }

  #accept({ start, end, writes, notes = [] }: Pass): void {
    const last = writes[this.crashAt - this.writes.length]
    this.state = last ? restarted(last.after) : end
    this.writes.push(...writes.map(({ name }) => name))
    for (const { level, reason } of notes) if (level !== 'Debug') this.reasons.add(reason)
    const violations = end === start ? [] : violationsOf(this.state)
    if (violations.length > 0) throw new Error(violations.join('\n'))
  }

  #move(uid: string, cluster: Cluster): void {
    const become = (next?: Cluster): void => {
      this.state = memberChanged(setCluster(this.state, uid, next), uid)
    }
    const { state } = cluster
    if (state === 'booting' && this.isHostFull) become({ ...cluster, state: 'full' })
    else if (state === 'full' && !this.isHostFull) become({ ...cluster, state: 'booting' })
    else if (state === 'booting' && this.#hasLasted(`${state} ${uid}`, 20)) become({ ...cluster, state: 'running' })
    else if (state === 'dying' && this.#hasLasted(`${state} ${uid}`, 5)) become()
  }

  #hasLasted(key: string, seconds: number): boolean {
    const end = this.#ends.get(key) ?? this.state.now + seconds * SECOND
    this.#ends.set(key, end)
    this.#wakeAt = Math.min(this.#wakeAt, end)
    return this.state.now >= end
  }
}

/** Returns a pool that has had a minute to fill. */
export async function filledPool(spec: Partial<PoolSpec>): Promise<TimedWorld> {
  const world = new TimedWorld(spec)
  await world.advance(60 * SECOND)
  return world
}
