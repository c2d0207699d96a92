/** What a pool throws away, and what it advises, when its provider is slow or full. It runs on the real controllers and a virtual clock. */
import { expect, test } from 'vitest'
import { type CiDay, pipelines, replayDay, times } from '../../support/harness/ci-day.ts'

const HOUR = 3_600
const burst = (count: number, at = 0) => Array.from({ length: count }, () => ({ at, seconds: 1_200 }))
const longestWait = ({ seen }: Awaited<ReturnType<typeof replayDay>>): number => Math.max(...seen.waits)

const AT_QUOTA: CiDay = {
  spec: { size: 0, maxClusters: 60, maxConcurrentCreates: 30 },
  ...{ startSeconds: 240, destroySeconds: 60, seconds: 3 * HOUR, jobs: burst(40) },
  fateOf: (existing) => (existing < 10 ? { seconds: 240, fails: false } : { seconds: 30, fails: true }),
}

test('at a quota, a pool tries few members, serves its jobs in time, and is advised no higher limit', async () => {
  const day = await replayDay(AT_QUOTA)
  // Ten clusters serve the jobs in four turns, each of which takes a start, a job, a removal and at most one backoff.
  expect(longestWait(day)).toBeLessThanOrEqual(3 * (240 + 1_200 + 60 + 120) + 240)
  expect([day.seen.waits.length, day.usage.waste]).toEqual([
    40,
    [expect.objectContaining({ cause: 'Failed', members: day.seen.failed })],
  ])
  expect(day.seen.failed).toBeLessThanOrEqual(160)
  const tight = await replayDay({ ...AT_QUOTA, spec: { size: 0, maxClusters: 14, maxConcurrentCreates: 30 } })
  expect([tight.usage.peakWanted, tight.usage.suggestions]).toEqual([40, []])
})

test.for([
  ['an outage', (_existing: number, at: number) => at < HOUR],
  ['a quota that is raised', (existing: number, at: number) => at < HOUR && existing >= 3],
] as const)('after %s, the pool returns to its full pace', async ([, fails]) => {
  const day = await replayDay({
    ...AT_QUOTA,
    fateOf: (...call) => ({ seconds: fails(...call) ? 30 : 240, fails: fails(...call) }),
  })
  expect([day.seen.waits.length, longestWait(day) < HOUR + 6 * 240]).toEqual([40, true])
})

test('the members that a fallback has begun finish for the leases that wait for them', async () => {
  const spec = {
    size: 2,
    maxClusters: 200,
    maxConcurrentCreates: 200,
    creatingTimeout: '30m',
    upgradePolicy: { fallback: 'LastWorking' },
  }
  const day = await replayDay({ spec, startSeconds: 720, seconds: 3 * HOUR, edits: [HOUR - 60], jobs: burst(20, HOUR) })
  expect([day.seen.waits.length, Math.round(longestWait(day) / 60)]).toEqual([20, 12])
})

test('if members outlast their timeout, that is the only suggestion, and it ends once it is followed', async () => {
  let count = 0
  const slow: CiDay = {
    ...{
      spec: { size: 5, maxClusters: 60 },
      startSeconds: 720,
      seconds: 6 * HOUR,
      jobs: pipelines(1, times(30, 1), [1, 5], 10),
    },
    fateOf: () => ({ seconds: ++count % 4 === 0 ? 540 : 760, fails: false }),
  }
  const { usage } = await replayDay(slow)
  expect(usage.waste?.[0]?.cause).toBe('TimedOut')
  expect(usage.suggestions).toMatchObject([{ settings: [{ field: 'spec.creatingTimeout', from: '10m', to: '30m' }] }])
  const after = await replayDay({ ...slow, spec: { ...slow.spec, creatingTimeout: '30m' } })
  expect([after.usage.waste, after.usage.suggestions.map(({ goal }) => goal).includes('LongerTimeout')]).toEqual([
    [],
    false,
  ])
})

test('the report counts the members that a burst has built and nobody has leased', async () => {
  const spec = { maxConcurrentCreates: 200, scaling: { minReady: 1, maxClusters: 200 } }
  const { seen, usage } = await replayDay({
    spec,
    startSeconds: 40,
    fateOf: (existing) => ({ seconds: 30 + (existing % 30), fails: false }),
    seconds: HOUR,
    jobs: burst(30, 100),
  })
  expect(seen.neverLeased).toBeGreaterThan(20)
  expect(usage.waste).toMatchObject([{ cause: 'NeverLeased', members: seen.neverLeased }])
})
