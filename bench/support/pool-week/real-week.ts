/**
 * Runs one week on the operator's real controllers, in the worker thread that this file is started as. Start times vary,
 * and 3% of the members fail. All fail for an hour on the third day, and the template is edited on the fourth.
 */

import { parentPort, workerData } from 'node:worker_threads'
import { DAY_SECONDS } from '../../../src/core/usage/history.ts'
import { seededRandom } from '../../../test/support/fixtures/seeded-random.ts'
import { replayDay } from '../../../test/support/harness/ci-day.ts'
import { HOUR } from './load.ts'
import { DESTROY_SECONDS, figuresOf, measuredJobs, type Setting, specOf } from './ways.ts'

export interface RealWeek extends Setting {
  readonly size: object
  readonly seed: number
}

const OUTAGE = 2 * DAY_SECONDS + 10 * HOUR
const EDIT = 3 * DAY_SECONDS + 11 * HOUR

const setting = workerData as RealWeek
const { load, startSeconds, size, seed } = setting
const random = seededRandom(seed)
Math.random = seededRandom(seed + 1)

function fateOf(_existing: number, at: number): { seconds: number; fails: boolean } {
  const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random())
  const seconds = startSeconds * Math.exp(0.2 * normal) * (random() < 0.05 ? 1.5 + 1.5 * random() : 1)
  const fails = random() < 0.03 || (OUTAGE <= at && at < OUTAGE + HOUR)
  return { fails, seconds: Math.ceil(fails ? seconds * (0.1 + 0.9 * random()) : seconds) }
}

const jobs = measuredJobs(load).map(({ at, seconds }) => ({ at: at - load.from, seconds }))
const history = load.jobs.flatMap(({ at }) => (at < load.from ? at - load.from : []))
const week = {
  spec: specOf(setting, size),
  seconds: load.to - load.from,
  destroySeconds: DESTROY_SECONDS,
  edits: [EDIT],
}
const { seen } = await replayDay({ ...week, startSeconds, jobs, history, fateOf }, load.from * 1000)
parentPort?.postMessage(figuresOf(seen.waits, jobs.length, (seen.idleMs + seen.wastedStartMs) / 1000))
