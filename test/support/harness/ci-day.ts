/** A day of CI against the real controllers of pools and leases, with in-memory members, on a virtual clock. */
import { withClusterLeaseDefaults, withClusterPoolDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { CLUSTER_LEASES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { DAY_MS } from '../../../src/base/day.ts'
import { releasedStatus } from '../../../src/core/lease/lease-status.ts'
import { poolUsage } from '../../../src/http/pools/pool-usage-view.ts'
import { silentLog as log } from '../../../src/kube/log.ts'
import { createCaches, startCaches } from '../../../src/operator/caches.ts'
import { createControllerDeps, runControllers, saveHistory } from '../../../src/operator/controllers.ts'
import { FakeApiServer, type Stored } from '../../explore/clusters/api-server.ts'
import { createFakeBackend } from '../fakes/fake-backend.ts'
import { FakeClock } from '../fakes/fake-clock.ts'
import { seededRandom } from '../fixtures/seeded-random.ts'

export interface CiDay {
  readonly spec: object
  readonly startSeconds: number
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

/** 232 jobs and about 34 leased hours, with matrices of 4, 12 and 24, on a pool that has room but the default settings. */
export const MATRIX_DAY: CiDay = {
  spec: { scaling: { maxClusters: 60 } },
  startSeconds: 90,
  jobs: pipelines(7, [24, ...times(6, 12), ...times(25, 4), ...times(36, 1)], [5, 23], 8.8),
}

const POOL = { name: 'ci', namespace: 'kobe-system' }

/** The test's own count, from every write that the API server gets. */
function countWrites(api: FakeApiServer, clock: FakeClock) {
  const seen = {
    waits: [] as number[],
    timedOut: 0,
    peakLeased: 0,
    idleMs: 0,
    writes: [] as number[],
    messages: new Set<string>(),
    notices: new Set<string>(),
  }
  const [idle, bound] = [new Set<string>(), new Set<string>()]
  let last = clock.now()
  const tick = (): void => {
    seen.idleMs += idle.size * (clock.now() - last)
    if (clock.now() > last) seen.peakLeased = Math.max(seen.peakLeased, bound.size)
    last = clock.now()
  }
  const keep = (names: Set<string>, name: string, isIn: boolean) => (isIn ? names.add(name) : names.delete(name))
  const byKind: Record<string, (object: Stored, old: Stored) => unknown> = {
    ConfigMap: () => seen.writes.push(clock.now()),
    ClusterPool: ({ status }) =>
      seen.notices.add(status?.conditions?.find(({ type }: Stored) => type === 'Notice')?.message),
    ClusterInstance: ({ metadata, status }) =>
      keep(idle, metadata.name, status?.phase === 'Ready' && !metadata.deletionTimestamp),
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

/** The operator is restarted at noon, and crashes at the end, so the usage comes from what was stored. */
export async function replayDay({ spec, startSeconds, jobs }: CiDay, start?: number) {
  const clock = new FakeClock(start)
  const api = new FakeApiServer(clock)
  const backend = Object.assign(createFakeBackend({ clock, provisionMs: startSeconds * 1000 }), { type: 'k3s' })
  // The backend announces each member that has started, and polling for that would be most of the work.
  const ensure = backend.ensure.bind(backend)
  backend.ensure = async (target) => {
    const state = await ensure(target)
    return {
      ...state,
      validForMs:
        Math.max(1, backend.world.get(target.name)!.readyAt - clock.now()) + (state.state === 'Running' ? DAY_MS : 0),
    }
  }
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
  const { seen, tick } = countWrites(api, clock)
  api.create(
    CLUSTER_POOLS,
    withClusterPoolDefaults({ metadata: POOL, spec: { healthCheck: { intervalSeconds: 86_400 }, ...spec } }),
  )
  const lease = { poolRef: POOL.name, ttl: '8h', requester: { type: 'ci', identity: 'ci' } }
  for (const [index, { at }] of jobs.entries()) {
    const metadata = { ...POOL, name: `job-${index}` }
    clock.setTimer(at * 1000, () => api.create(CLUSTER_LEASES, withClusterLeaseDefaults({ metadata, spec: lease })))
  }
  api.listeners.push(({ object: { metadata, status }, old }) => {
    if (status?.phase !== 'Bound' || old?.status?.phase === 'Bound') return
    clock.setTimer(jobs[Number(metadata.name.slice(4))]!.seconds * 1000, () => {
      const body = { status: releasedStatus(api.get(CLUSTER_LEASES, metadata), clock.now()) }
      api.patch(CLUSTER_LEASES, metadata, body, { subresource: 'status' })
    })
  })
  for (const isGraceful of [true, false]) {
    const { deps, stop } = await startOperator()
    await clock.advance(DAY_MS / 2)
    if (isGraceful) await saveHistory(deps)
    await stop()
  }
  // The clock has added up fractions of milliseconds.
  clock.stepWall(1)
  tick()
  const { deps, stop } = await startOperator()
  const pool = api.get(CLUSTER_POOLS, POOL)
  const record = await deps.usage.read(pool)
  await stop()
  return {
    seen,
    record,
    usage: poolUsage(pool, backend.capabilities(pool.spec.backend).maxConcurrentCreates, record, clock.now()),
  }
}
