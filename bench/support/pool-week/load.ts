/** Generates the jobs of an office's CI, or reads them from a trace. Times are epoch seconds, and the last week is measured. */

import { readFileSync } from 'node:fs'
import { DAY_SECONDS } from '../../../src/core/usage/history.ts'
import { seededRandom } from '../../../test/support/fixtures/seeded-random.ts'

export interface Job {
  readonly at: number
  readonly seconds: number
}

export interface Load {
  /** Oldest first. Those before `from` are history. */
  readonly jobs: readonly Job[]
  readonly from: number
  readonly to: number
}

export const HOUR = 3_600
const WEEK = 7 * DAY_SECONDS
const HISTORY_WEEKS = 4
const MONDAY = Date.UTC(2026, 0, 5) / 1000

/** The load of each hour of a working day, compared with the busiest. */
const OFFICE = [4, 3, 3, 3, 3, 4, 8, 25, 60, 90, 100, 100, 70, 85, 100, 100, 90, 65, 35, 20, 12, 10, 8, 5]
const NIGHTLY = { share: 0.08, hour: 2, seconds: 600 }
const QUIET_DAY = 0.08

/**
 * A working day has `perDay` jobs of 5 to 40 minutes, give or take a fifth. 8% come in ten minutes of each night, and half
 * of the others in matrices of 10 to 30. In a week of holidays, nothing runs at night, and each day is as quiet as a Sunday.
 */
export function officeLoad(perDay: number, seed: number, { afterHolidays = false } = {}): Load {
  const random = seededRandom(seed * 7_919)
  const jobs: Job[] = []
  function add(at: number, count: number, spread: number): void {
    for (let left = count; left > 0; left--)
      jobs.push({ at: Math.floor(at + random() * spread), seconds: Math.round(300 + random() * 2_100) })
  }
  function arrive(from: number, perHour: number, size: () => number): void {
    const pause = (): number => -Math.log(random()) / perHour
    for (let at = pause(); at < 1; at += pause()) add(from + at * HOUR, size(), 5)
  }
  const perWeight = ((1 - NIGHTLY.share) * perDay) / OFFICE.reduce((sum, weight) => sum + weight)
  for (let day = 0; day < (HISTORY_WEEKS + 1) * 7; day++) {
    const midnight = MONDAY + day * DAY_SECONDS
    const isHoliday = afterHolidays && Math.floor(day / 7) === HISTORY_WEEKS - 1
    const level = isHoliday || day % 7 > 4 ? QUIET_DAY : 0.8 + 0.4 * random()
    for (const [hour, weight] of OFFICE.entries()) {
      arrive(midnight + hour * HOUR, (level * weight * perWeight) / 2, () => 1)
      arrive(midnight + hour * HOUR, (level * weight * perWeight) / 40, () => 10 + Math.floor(random() * 21))
    }
    if (!isHoliday) add(midnight + NIGHTLY.hour * HOUR, Math.round(NIGHTLY.share * perDay), NIGHTLY.seconds)
  }
  const from = MONDAY + HISTORY_WEEKS * WEEK
  return { jobs: jobs.sort((a, b) => a.at - b.at), from, to: from + WEEK }
}

/** Reads a CSV file with the columns `start` (RFC 3339) and `seconds`. */
export function traceLoad(path: string): Load {
  const lines = new TextDecoder().decode(readFileSync(path)).trim().split(/\r?\n/)
  const [header = [], ...rows] = lines.map((line) =>
    line.split(',').map((cell) => cell.trim().replace(/^"(.*)"$/, '$1')),
  )
  const jobs = rows.map((row, index) => {
    const [at, seconds] = [
      Date.parse(row[header.indexOf('start')] ?? '') / 1000,
      Number(row[header.indexOf('seconds')]),
    ]
    if (Number.isNaN(at) || !(seconds >= 0))
      throw new Error(`${path}:${index + 2}: a row needs start (RFC 3339) and seconds`)
    return { at: Math.floor(at), seconds: Math.round(seconds) }
  })
  const to = jobs.sort((a, b) => a.at - b.at).at(-1)?.at
  if (to === undefined) throw new Error(`${path} has no job`)
  return { jobs, from: to + 1 - WEEK, to: to + 1 }
}
