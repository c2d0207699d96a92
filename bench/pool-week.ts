/**
 * Sizes a pool for one week by its forecast, beside the best fixed size for the same share served at once. Wasted hours
 * are the idle time, plus the start time of the members that nobody leased.
 *
 *   npm run bench -- pool-week [--seed N] [--trace FILE]
 *
 * A trace is a CSV file with the columns `start` (RFC 3339) and `seconds`. Its last week is measured.
 */
import { parseArgs } from 'node:util'
import { DAY_SECONDS } from '../src/core/usage/history.ts'
import { workerAnswer } from '../test/explore/run-worlds.ts'
import { type Load, officeLoad, traceLoad } from './support/pool-week/load.ts'
import {
  bestFixed,
  bestSchedule,
  type Figures,
  FORECAST,
  type Setting,
  withForecast,
} from './support/pool-week/ways.ts'

const JUDGED_START = 240
const STARTS = [40, JUDGED_START, 720]
const MIN_AT_ONCE_AFTER_HOLIDAYS = 75
/** The replay has no failures and no outage, which cost the real controllers some of their share. */
const AGREEMENT = { points: 5, wastedShare: 0.15 }

interface Case {
  readonly name: string
  readonly load: Load
  readonly maxClusters: number
  readonly atOnce: readonly [least: number, most: number]
  readonly maxRatio: number
  readonly goalRatio?: number
  /** Whether the real controllers run it too. */
  readonly isReal: boolean
}

const { values } = parseArgs({ options: { seed: { type: 'string', default: '1' }, trace: { type: 'string' } } })
const seed = Number(values.seed)
if (!Number.isInteger(seed)) throw new Error('usage: npm run bench -- pool-week [--seed N] [--trace FILE]')
const misses: string[] = []

function expect(isMet: boolean, what: string): void {
  if (!isMet) misses.push(what)
}

const ratioOf = (own: Figures, fixed: Figures): number => Number((own.wastedHours / fixed.wastedHours).toFixed(2))

function judge({ name, atOnce: [least, most], maxRatio }: Case, own: Figures, ratio: number): void {
  expect(
    least <= own.atOnce && own.atOnce <= most,
    `${name} serves ${least} to ${most}% at once, but it serves ${own.atOnce}%`,
  )
  expect(ratio <= maxRatio, `${name} wastes at most ${maxRatio} of the best fixed size's hours, but it wastes ${ratio}`)
}

const really = (setting: Setting, size: object): Promise<Figures> =>
  workerAnswer(new URL('./support/pool-week/real-week.ts', import.meta.url), { ...setting, size, seed })

function expectAgreement(what: string, real: Figures, replayed: Figures): void {
  const isNear =
    Math.abs(real.atOnce - replayed.atOnce) <= AGREEMENT.points &&
    Math.abs(real.wastedHours / replayed.wastedHours - 1) <= AGREEMENT.wastedShare
  expect(
    isNear,
    `the replay of ${what} agrees with the controllers, but it has ${JSON.stringify(replayed)} against ${JSON.stringify(real)}`,
  )
}

/** The reference stays a replay for the share that was really reached, so the failures count against the forecast alone. */
async function onControllers(
  one: Case,
  setting: Setting,
  replayed: { forecast: Figures; fixed: Figures & { size: number } },
) {
  const [forecast, fixed] = await Promise.all([
    really(setting, FORECAST),
    really(setting, { size: replayed.fixed.size }),
  ])
  const ratio = ratioOf(forecast, bestFixed(setting, forecast.atOnce))
  judge({ ...one, name: `${one.name} on the controllers` }, forecast, ratio)
  expectAgreement('the forecast', forecast, replayed.forecast)
  expectAgreement('the fixed size', fixed, replayed.fixed)
  return { forecast, fixed, ratio }
}

async function measure(one: Case, startSeconds: number) {
  const { name, load, maxClusters, goalRatio, isReal } = one
  const setting = { load, startSeconds, maxClusters }
  const forecast = withForecast(setting)
  const fixed = bestFixed(setting, forecast.atOnce)
  const ratio = ratioOf(forecast, fixed)
  const row = {
    name,
    startSeconds,
    forecast,
    fixed,
    schedule: bestSchedule(setting, forecast.atOnce, fixed.size),
    ratio,
  }
  console.error(JSON.stringify(row))
  if (startSeconds !== JUDGED_START) return row
  judge(one, forecast, ratio)
  return {
    ...row,
    meetsGoal: goalRatio && ratio <= goalRatio,
    controllers: isReal ? await onControllers(one, setting, { forecast, fixed }) : undefined,
  }
}

function mondayAfterHolidays(perDay: number, maxClusters: number) {
  const load = officeLoad(perDay, seed, { afterHolidays: true })
  const { atOnce } = withForecast({
    load: { ...load, to: load.from + DAY_SECONDS },
    startSeconds: JUDGED_START,
    maxClusters,
  })
  expect(
    atOnce >= MIN_AT_ONCE_AFTER_HOLIDAYS,
    `the Monday after the holidays serves ${MIN_AT_ONCE_AFTER_HOLIDAYS}% of ${perDay} jobs at once, but it serves ${atOnce}%`,
  )
  return { perDay, atOnce }
}

const OFFICES = [
  { perDay: 500, maxClusters: 200, maxRatio: 0.7, goalRatio: 0.5, isReal: true },
  { perDay: 5_000, maxClusters: 700, maxRatio: 0.3, goalRatio: 0.2, isReal: false },
]
const cases: Case[] =
  values.trace === undefined
    ? OFFICES.map((one) => ({
        ...one,
        name: `${one.perDay} jobs a day`,
        load: officeLoad(one.perDay, seed),
        atOnce: [87, 95],
      }))
    : [
        {
          name: 'the trace',
          load: traceLoad(values.trace),
          maxClusters: 700,
          atOnce: [85, 100],
          maxRatio: 1,
          isReal: true,
        },
      ]
const weeks = []
for (const one of cases) for (const startSeconds of STARTS) weeks.push(await measure(one, startSeconds))
const afterHolidays =
  values.trace === undefined
    ? OFFICES.map(({ perDay, maxClusters }) => mondayAfterHolidays(perDay, maxClusters))
    : undefined
console.log(
  JSON.stringify({ bench: 'pool-week', seed, ok: misses.length === 0, misses, weeks, afterHolidays }, null, 2),
)
for (const miss of misses) console.error(`expected that ${miss}`)
process.exitCode = misses.length === 0 ? 0 : 1
