/** A day of CI against the real controllers of pools and leases, with in-memory members, on a virtual clock. */

import { withClusterLeaseDefaults, withClusterPoolDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { CLUSTER_LEASES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { DAY_MS } from '../../../src/base/day.ts'
import { releasedStatus } from '../../../src/core/lease/lease-status.ts'
import { withHistory } from '../../../src/core/usage/history.ts'
import { learnAnew } from '../../../src/core/usage/pool-forecast.ts'
import { poolUsage } from '../../../src/http/pools/pool-usage-view.ts'
import { silentLog as log } from '../../../src/kube/log.ts'
import { updateRecord, usageOf } from '../../../src/kube/owned-record.ts'
import { createCaches, startCaches } from '../../../src/operator/caches.ts'
import { createControllerDeps, runControllers, saveHistory } from '../../../src/operator/controllers.ts'
import { FakeApiServer, type Stored } from '../../explore/clusters/api-server.ts'
import { createFakeBackend } from '../fakes/fake-backend.ts'
import { FakeClock } from '../fakes/fake-clock.ts'
import { seededRandom } from '../fixtures/seeded-random.ts'

export interface CiDay {
  readonly spec: object
  readonly startSeconds: number
  /** Default: a day. */
  readonly seconds?: number
  /** The times of the requests before it, oldest first. They are negative. */
  readonly history?: readonly number[]
  /** Returns how long a new member takes and whether it fails, given how many the provider has. */
  readonly fateOf?: (existing: number, at: number) => { readonly seconds: number; readonly fails: boolean }
  readonly destroySeconds?: number
  /** The times at which the template is edited. */
  readonly edits?: readonly number[]
  /** `at` is in seconds after midnight. */
  readonly jobs: readonly { readonly at: number; readonly seconds: number }[]
}

/** Spreads pipelines with these numbers of jobs over the hours, in a random order. A job takes `minutes`, give or take half. */
export function pipelines(
  seed: number,
  sizes: readonly number[],
  [from, to]: [number, number],
  minutes: number,
): CiDay['jobs'] {
  const random = seededRandom(seed)
  const shuffled = sizes.map((size) => ({ size, order: random() })).sort((a, b) => a.order - b.order)
  return shuffled.flatMap(({ size }, index) => {
    const at = Math.round((from + ((to - from) * (index + random() / 2)) / sizes.length) * 3600)
    return Array.from({ length: size }, () => ({ at, seconds: Math.round(minutes * 60 * (0.5 + random())) }))
  })
}

export const times = (count: number, size: number): number[] => Array(count).fill(size)

/** Returns the requests of the last two weeks, if each day had the jobs that `jobsOf` gives for a seed. */
export const twoWeeksOf = (jobsOf: (seed: number) => CiDay['jobs']): number[] =>
  times(14, 0).flatMap((_, day) => jobsOf(100 + day).map(({ at }) => at + (day - 14) * 86_400))

const matrices = (seed: number) =>
  pipelines(seed, [24, ...times(6, 12), ...times(25, 4), ...times(36, 1)], [5, 23], 8.8)

/** 232 jobs and about 34 leased hours, with matrices of 4, 12 and 24, on a pool that has room but the default settings. */
export const MATRIX_DAY: CiDay = {
  spec: { scaling: { maxClusters: 60 } },
  startSeconds: 90,
  jobs: matrices(7),
  history: twoWeeksOf(matrices),
}

const POOL = { name: 'ci', namespace: 'kobe-system' }

/** The test's own count, from every write that the API server gets. */
function countWrites(api: FakeApiServer, clock: FakeClock) {
  const seen = {
    waits: [] as number[],
    timedOut: 0,
    peakLeased: 0,
    heldMs: 0,
    failed: 0,
    /** The time that it took to create the members which served no lease. */
    wastedStartMs: 0,
    neverLeased: 0,
    idleMs: 0,
    writes: [] as number[],
    messages: new Set<string>(),
    notices: new Set<string>(),
  }
  const [idle, bound] = [new Set<string>(), new Set<string>()]
  let last = clock.now()
  const tick = (): void => {
    seen.heldMs += bound.size * (clock.now() - last)
    seen.idleMs += idle.size * (clock.now() - last)
    if (clock.now() > last) seen.peakLeased = Math.max(seen.peakLeased, bound.size)
    last = clock.now()
  }
  const keep = (names: Set<string>, name: string, isIn: boolean) => (isIn ? names.add(name) : names.delete(name))
  const byKind: Record<string, (object: Stored, old: Stored) => unknown> = {
    ConfigMap: () => seen.writes.push(clock.now()),
    ClusterPool: ({ status }) =>
      seen.notices.add(status?.conditions?.find(({ type }: Stored) => type === 'Notice')?.message),
    ClusterInstance({ metadata, status = {} }, old) {
      keep(idle, metadata.name, status.phase === 'Ready' && !metadata.deletionTimestamp)
      const before = old?.status?.phase
      if (status.phase === 'Failed' && before !== 'Failed') seen.failed += 1
      if (status.phase !== 'Recycling' || !['Creating', 'Failed', 'Ready'].includes(before)) return
      seen.neverLeased += 1
      seen.wastedStartMs += Date.parse(status.readySince ?? status.stateSince) - Date.parse(metadata.creationTimestamp)
    },
    ClusterLease({ metadata, status = {} }, old) {
      seen.messages.add(status.message)
      keep(bound, metadata.name, status.phase === 'Bound')
      if (status.phase === old?.status?.phase) return
      if (status.phase === 'Expired') seen.timedOut += 1
      if (status.phase === 'Bound')
        seen.waits.push(Math.floor((clock.now() - Date.parse(metadata.creationTimestamp)) / 1000))
    },
  }
  api.listeners.push(({ object, old }) => {
    tick()
    byKind[object.kind]?.(object, old)
  })
  return { seen, tick }
}

function backendFor({ startSeconds, destroySeconds = 0, fateOf }: CiDay, clock: FakeClock) {
  const backend = Object.assign(createFakeBackend({ clock, destroyMs: destroySeconds * 1000 }), { type: 'k3s' })
  const began = clock.now()
  const doomed = new Set<string>()
  const [ensure, destroy] = [backend.ensure.bind(backend), backend.destroy.bind(backend)]
  // The backend says when a member will have started or be gone, because polling for that would be most of the work.
  backend.ensure = async (target) => {
    if (!backend.world.has(target.name)) {
      const existing = backend.world
        .keys()
        .filter((name) => !doomed.has(name))
        .toArray().length
      const { seconds = startSeconds, fails = false } = fateOf?.(existing, (clock.now() - began) / 1000) ?? {}
      backend.setDelays({ provisionMs: seconds * 1000 })
      if (fails) doomed.add(target.name)
    }
    const state = await ensure(target)
    if (state.state === 'Running' && doomed.has(target.name))
      return { state: 'Failed', message: 'the provider has refused it' }
    const validForMs = Math.max(1, backend.world.get(target.name)!.readyAt - clock.now())
    return { ...state, validForMs: validForMs + (state.state === 'Running' ? DAY_MS : 0) }
  }
  backend.destroy = (target) => destroy(target).finally(() => (backend.calls as unknown[]).splice(0))
  return backend
}

async function storeHistory(api: FakeApiServer, { history = [], startSeconds }: CiDay, now: number): Promise<void> {
  const moments = history.map((at) => Math.floor(now + at))
  const [since] = moments
  if (since === undefined) return
  const leases = moments.map((at, index) => ({ id: `${index}`, createdAt: at, boundAt: at, endedAt: at }))
  const past = { ...withHistory({ since, leases, members: [] }, now).history, startSeconds }
  await updateRecord(api.client(), usageOf(api.get(CLUSTER_POOLS, POOL)), () => ({
    since: now,
    leases: [],
    members: [],
    history: past,
  }))
}

/** The operator is restarted halfway, and crashes at the end, so the usage comes from what was stored. */
export async function replayDay(day: CiDay, start?: number) {
  const { spec, jobs, seconds = DAY_MS / 1000, edits = [] } = day
  const clock = new FakeClock(start)
  const api = new FakeApiServer(clock)
  const backend = backendFor(day, clock)
  async function startOperator() {
    const [client, life] = [api.client(), new AbortController()]
    // On a clock that stands still, no watch is reopened.
    const caches = createCaches({ client, namespace: POOL.namespace, clock: new FakeClock(), log })
    const deps = createControllerDeps({
      client,
      caches,
      identity: 'test',
      backends: [backend],
      providers: [],
      clock,
      log,
    })
    await startCaches(caches, life.signal)
    const running = runControllers(
      { ...deps, jitter: () => 0.5, recorder: { ...deps.recorder, record: () => undefined } },
      life.signal,
    )
    return { deps, stop: () => Promise.all([running, life.abort()]) }
  }
  api.create(
    CLUSTER_POOLS,
    withClusterPoolDefaults({ metadata: POOL, spec: { healthCheck: { intervalSeconds: 86_400 }, ...spec } }),
  )
  const lease = { poolRef: POOL.name, ttl: '8h', requester: { type: 'ci', identity: 'ci' } }
  await storeHistory(api, day, Math.floor(clock.now() / 1000))
  const { seen, tick } = countWrites(api, clock)
  // One timer at a time keeps the clock fast.
  const order = [...jobs.entries()].sort(([, a], [, b]) => a.at - b.at)
  function request(next: number): void {
    const [index, job] = order[next] ?? []
    if (job === undefined) return
    clock.setTimer(job.at * 1000 - clock.monotonic(), () => {
      api.create(CLUSTER_LEASES, withClusterLeaseDefaults({ metadata: { ...POOL, name: `job-${index}` }, spec: lease }))
      request(next + 1)
    })
  }
  request(0)
  for (const [index, at] of edits.entries())
    clock.setTimer(at * 1000, () =>
      api.patch(CLUSTER_POOLS, POOL, { spec: { cluster: { version: `v1.35.${index}` } } }),
    )
  api.listeners.push(({ object: { metadata, status }, old }) => {
    if (status?.phase !== 'Bound' || old?.status?.phase === 'Bound') return
    clock.setTimer(jobs[Number(metadata.name.slice(4))]!.seconds * 1000, () => {
      const body = { status: releasedStatus(api.get(CLUSTER_LEASES, metadata), clock.now()) }
      api.patch(CLUSTER_LEASES, metadata, body, { subresource: 'status' })
    })
  })
  for (const isGraceful of [true, false]) {
    const { deps, stop } = await startOperator()
    await clock.advance(seconds * 500)
    if (isGraceful) await saveHistory(deps)
    await stop()
  }
  // The clock has added up fractions of milliseconds.
  clock.stepWall(1)
  tick()
  const { deps, stop } = await startOperator()
  const pool = api.get(CLUSTER_POOLS, POOL)
  const record = await deps.usage.read(pool)
  const defaultCreates = backend.capabilities(pool.spec.backend).maxConcurrentCreates
  await stop()
  return {
    seen,
    record,
    pool,
    usage: poolUsage(record, { pool, defaultCreates, learn: learnAnew }, clock.now()),
  }
}
