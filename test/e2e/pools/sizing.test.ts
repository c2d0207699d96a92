/** What a pool reports about a day of CI, and what its suggestions do when the same day is replayed with them. */
import { expect, test } from 'vitest'
import { applyMergePatch } from '../../../src/embedded-kubernetes/control-plane/patch/merge-patch.ts'
import { describeCause, describeSaving, describeSuggestion, usageFigures } from '../../../src/wording/describe-usage.ts'
import { type CiDay, MATRIX_DAY, pipelines, replayDay, times, twoWeeksOf } from '../../support/harness/ci-day.ts'
import { say } from '../../support/say.ts'

const HOUR_MS = 3_600_000

async function checkedDay(day: CiDay) {
  const { seen, usage, record } = await replayDay(day)
  say(...usageFigures(usage).map((row) => row.join('; ')), ...usage.causes.map(describeCause))
  const waits = seen.waits.toSorted((a, b) => a - b)
  const rank = (share: number) => waits[Math.ceil(waits.length * share) - 1] ?? 0
  expect(usage).toMatchObject({
    from: '2026-01-01T00:00:00Z',
    to: '2026-01-02T00:00:00Z',
    leases: day.jobs.length,
    servedAtOnce: waits.filter((seconds) => seconds <= 1).length,
    timedOut: seen.timedOut,
    cancelled: 0,
    queued: 0,
    waitSeconds: { median: rank(0.5), p95: rank(0.95), longest: rank(1) },
    peakLeased: seen.peakLeased,
  })
  // The report rounds to a tenth of an hour, and its times to seconds.
  expect(Math.abs(usage.idleHours - seen.idleMs / HOUR_MS)).toBeLessThan(0.1)
  const held = record.history.days
    .flatMap(({ heldSeconds }) => heldSeconds)
    .reduce((sum, [, seconds]) => sum + seconds, 0)
  expect(Math.abs(held - seen.heldMs / 1000)).toBeLessThanOrEqual(day.jobs.length)
  for (const [index, at] of seen.writes.slice(1).entries())
    expect(Math.round(at - seen.writes[index]!)).toBeGreaterThanOrEqual(60_000)
  return { seen, usage }
}

/** Returns the usage with the last suggestion. */
async function followSuggestions(day: CiDay, before: Awaited<ReturnType<typeof replayDay>>['usage']) {
  let last = before
  for (const suggestion of before.suggestions) {
    say(...Object.values(describeSuggestion(suggestion, before)))
    const spec = applyMergePatch(day.spec, JSON.parse(/'(.*)'/.exec(suggestion.command)![1]!).spec) as object
    const { seen, usage } = await checkedDay({ ...day, spec })
    expect(seen.timedOut).toBe(0)
    expect(Math.abs(suggestion.predicted.idleHours / (seen.idleMs / HOUR_MS) - 1)).toBeLessThan(0.25)
    last = usage
  }
  return last
}

const STEADY_DAY: CiDay = {
  spec: { size: 2, maxClusters: 4, queueTimeout: '10m' },
  startSeconds: 40,
  jobs: pipelines(2, [...times(30, 1), ...times(10, 2)], [9, 14], 35),
}
const NIGHTLY_DAY: CiDay = {
  spec: { scaling: { minReady: 0, maxClusters: 8, queueTimeout: '5m' } },
  startSeconds: 360,
  jobs: [...pipelines(3, [10], [2, 3], 20), ...pipelines(4, times(20, 1), [8, 20], 10)],
}

test.for([
  ['matrices on a scaling pool', MATRIX_DAY, 'spec.maxConcurrentCreates'],
  ['long jobs on a small fixed pool', STEADY_DAY, 'spec.maxClusters'],
  ['slow members in a pool that scales to zero', NIGHTLY_DAY, 'spec.scaling.minReady'],
] as const)(
  '%s: the figures are true, and the suggestions lose no job',
  { timeout: 300_000 },
  async ([, day, setting]) => {
    const { seen, usage } = await checkedDay(day)
    expect(usage.timedOut).toBeGreaterThan(0)
    expect(usage.causes[0]?.cause).toBe(setting)
    expect([...seen.messages]).toContainEqual(expect.stringMatching(`^waited in the queue for too long: .*${setting}`))
    if (day !== NIGHTLY_DAY) expect([...seen.notices]).toContainEqual(expect.stringContaining(setting))
    const sizedWell = await followSuggestions(day, usage)
    expect(sizedWell).toMatchObject({ timedOut: 0, suggestions: [] })
  },
)

const pairs = (seed: number) => pipelines(seed, times(10, 2), [8, 18], 10)
const TOO_LARGE = { spec: { size: 8 }, startSeconds: 30, jobs: pairs(5) }

test('a pool that is far too large is told so, and its forecast keeps it small', async () => {
  const day = { ...TOO_LARGE, history: twoWeeksOf(pairs) }
  const { usage } = await checkedDay(day)
  expect([usage.suggestions.map(({ goal }) => goal), describeSaving(usage)]).toEqual([
    ['FewerIdle'],
    expect.stringMatching(/ 1\d\d(\.\d)? idle member hours fewer/),
  ])
  const after = await followSuggestions(day, usage)
  expect([after.servedAtOnce >= 18, after.idleHours < 48, after.suggestions]).toEqual([true, true, []])
})

test('one day is no reason to change the size of a week', async () => {
  expect(
    (
      await replayDay({
        ...TOO_LARGE,
        jobs: pipelines(5, [40], [2, 3], 10),
        spec: { size: 2, maxClusters: 60, maxConcurrentCreates: 60 },
      })
    ).usage.suggestions,
  ).toEqual([])
})

test('a forecast raises the target at the usual hours only, and the floor and the phase ignore it', async () => {
  const spec = { size: 0, maxClusters: 9, forecast: { servedAtOnce: '90%' } }
  const statusAfter = async (hours: number) =>
    (await replayDay({ ...TOO_LARGE, spec, jobs: [], seconds: hours * 3_600, history: twoWeeksOf(pairs) })).pool.status
  expect(await statusAfter(2)).toMatchObject({ phase: 'Idle', ready: 0, forecast: { size: 0, reason: 'LikeDays' } })
  expect(await statusAfter(12)).toMatchObject({ phase: 'Healthy', ready: 2, warmTarget: 2, forecast: { size: 2 } })
})

test('an idle pool costs no write', async () => {
  expect((await replayDay({ spec: { size: 3 }, startSeconds: 30, jobs: [] })).seen.writes).toEqual([])
})
