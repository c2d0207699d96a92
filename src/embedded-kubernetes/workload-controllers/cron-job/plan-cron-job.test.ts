import { expect, it } from 'vitest'
import { meta, summary, template } from '../../../../test/support/fixtures/workloads.ts'
import type { CronJob, Job } from '../../../api/builtin/batch.ts'
import { planCronJob } from './plan-cron-job.ts'
import { runsOf } from './schedule.ts'

const stamp = (time: string) => `2026-03-02T${time}Z`
const at = (time: string) => Date.parse(stamp(time))
const NAME = `tick-${at('10:05:00') / 60_000}`
const jobSpec = { template: template() }

function plan(spec: Partial<CronJob['spec']>, jobs: Job[] = [], status: CronJob['status'] = {}) {
  const metadata = { ...meta('tick'), creationTimestamp: stamp('10:00:30') }
  const cronJob = { metadata, spec: { schedule: '* * * * *', jobTemplate: { spec: jobSpec }, ...spec }, status }
  return planCronJob({ cronJob, jobs }, at('10:05:20'))
}

const SCHEDULED_AT = 'batch.kubernetes.io/cronjob-scheduled-timestamp'
const BUSY = `tick-${at('10:01:00') / 60_000}`

const job = (name: string, type = 'Suspended', started = '10:01:00'): Job => ({
  metadata: meta(name, { annotations: { [SCHEDULED_AT]: stamp(started) } }),
  spec: jobSpec,
  status: { startTime: stamp(started), conditions: [{ type, status: 'True' }] },
})
const listing = ({ metadata: { name, uid } }: Job) => ({ active: [{ name, uid }] })

it.each([
  ['* * * * *', '10:05:00', '10:05:00', '10:06:00'],
  ['* * * * *', '10:04:59.999', '10:04:00', '10:05:00'],
  ['*/1 * * * ?', '10:05:00.020', '10:05:00', '10:06:00'],
  ['5/10 * ? MAR mon', '10:20:00', '10:15:00', '10:25:00'],
  ['0 * 15 * 1', '11:20:00', '11:00:00', '12:00:00'],
  ['@hourly', '10:59:00', undefined, '11:00:00'],
  ['@every 90s', '10:04:00', '10:03:00', '10:04:30'],
  ['0 0 30 2 *', '10:04:00', undefined, undefined],
])('schedule %s, last run at 10:00, at %s', (schedule, now, due, next) => {
  expect(runsOf({ schedule }, at('10:00:00'), at(now))).toEqual({ due: due && at(due), next: next && at(next) })
})

it.each([
  ['03-28T01:30', '03-29T01:45', undefined, '03-30T00:30'],
  ['03-27T01:30', '03-29T01:45', '03-28T01:30', '03-30T00:30'],
  ['03-28T01:30', '03-30T00:30', '03-30T00:30', '03-31T00:30'],
])('a run at 02:30 is skipped in the night that lacks that time: since %s, at %s', (since, now, due, next) => {
  const on = (time: string) => Date.parse(`2026-${time}:00Z`)
  const spec = { schedule: '30 2 * * *', timeZone: 'Europe/Berlin' }
  expect(runsOf(spec, on(since), on(now))).toEqual({ due: due && on(due), next: on(next) })
})

it.each<[string, Partial<CronJob['spec']>, Job[], string[]]>([
  ['starts only the latest missed run', {}, [job(BUSY)], [`create Job ${NAME}`]],
  ['goes by its time zone', { schedule: '5 19 * * *', timeZone: 'Asia/Tokyo' }, [], [`create Job ${NAME}`]],
  ['does not start a run twice', { concurrencyPolicy: 'Replace' }, [job(NAME)], []],
  ['rests while suspended', { suspend: true }, [], []],
  ['skips a run past its deadline', { startingDeadlineSeconds: 10 }, [], []],
  ['waits under Forbid', { concurrencyPolicy: 'Forbid' }, [job(BUSY)], []],
  [
    'replaces under Replace',
    { concurrencyPolicy: 'Replace' },
    [job(BUSY)],
    [`delete Job ${BUSY}`, `create Job ${NAME}`],
  ],
  [
    'does not wait for a Job that was made by hand',
    { concurrencyPolicy: 'Forbid' },
    [job('own')],
    [`create Job ${NAME}`],
  ],
  ['does not replace one', { concurrencyPolicy: 'Replace' }, [job('own')], [`create Job ${NAME}`]],
  [
    'trims its history',
    { suspend: true },
    [job('old', 'Failed'), job('new', 'Failed', '10:02:00')],
    ['delete Job old'],
  ],
])('a CronJob %s', (_rule, spec, jobs, actions) => {
  expect(summary(plan(spec, jobs))).toEqual(actions)
})

it('a CronJob records its run and wakes for the next, or says why it cannot', () => {
  expect(plan({})).toMatchObject({ status: { lastScheduleTime: stamp('10:05:00') }, requeueAfterMs: 40_000 })
  expect(plan({ timeZone: 'Mars/Olympus' }).notes).toMatchObject([{ reason: 'UnparseableSchedule' }])
})

it.each(['0 * */1 * 2', '0 * 3 * ?', '@midnight'])('schedule %s waits for Tuesday', (schedule) => {
  expect(runsOf({ schedule }, at('10:00:00'), at('11:20:00'))).toEqual({ next: Date.parse('2026-03-03T00:00:00Z') })
})

it.each([
  ['Etc/UTC', '2026-03-02T10:05:00Z'],
  ['Asia/Kolkata', '2026-03-02T15:35:00+05:30'],
  ['Pacific/Pago_Pago', '2026-03-01T23:05:00-11:00'],
])('a Job of a CronJob in %s is marked with %s', (timeZone, time) => {
  expect(plan({ timeZone }).actions).toMatchObject([
    { object: { metadata: { annotations: { [SCHEDULED_AT]: time } } } },
  ])
})

it.each<[string, Partial<CronJob['spec']>, Job[], string[]]>([
  ['has ended', { suspend: true }, [job(BUSY, 'Failed')], ['SawCompletedJob']],
  ['is gone', { suspend: true }, [], ['MissingJob']],
  ['is replaced', { concurrencyPolicy: 'Replace' }, [job(BUSY)], ['SuccessfulDelete', 'SuccessfulCreate']],
])('a Job that %s leaves the active ones, with an Event', (_what, spec, jobs, reasons) => {
  const { status, notes } = plan(spec, jobs, listing(job(BUSY)))
  expect([status, notes.map(({ reason }) => reason)]).toEqual([expect.objectContaining({ active: undefined }), reasons])
})

it('a CronJob waits under Forbid until a Job that is being deleted has gone', () => {
  const ending = { ...job(BUSY), metadata: { ...job(BUSY).metadata, deletionTimestamp: stamp('10:05:10') } }
  expect(plan({ concurrencyPolicy: 'Forbid' }, [ending], listing(ending))).toMatchObject({
    actions: [],
    status: listing(ending),
  })
})
