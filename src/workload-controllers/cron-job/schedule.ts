/** Schedules as CronJobs write them. All times are epoch milliseconds. */
import { Cron } from 'croner'
import { durationMs } from '../objects/duration.ts'

interface Runs {
  /** The latest run after `since` that is not in the future. */
  readonly due: number | undefined
  readonly next: number | undefined
}

/** @throws Error for a schedule or time zone that cannot be read */
export function runsOf(
  spec: { readonly schedule: string; readonly timeZone?: string },
  since: number,
  now: number,
): Runs {
  const every = durationMs(/^@every (.+)$/.exec(spec.schedule)?.[1])
  if (every !== undefined) {
    const period = Math.max(1, Math.floor(every / 1000)) * 1000
    const latest = now - ((now - since) % period)
    return { due: latest > since ? latest : undefined, next: latest + period }
  }
  const cron = new Cron(spec.schedule.replaceAll('?', '*'), { timezone: spec.timeZone ?? 'UTC', sloppyRanges: true })
  const after = (time: number) => cron.nextRun(new Date(time))?.getTime()
  const first = after(since)
  if (first === undefined || first > now) return { due: undefined, next: first }
  // `previousRuns` leaves out the instant that it is given.
  return { due: cron.previousRuns(1, new Date(now + 1))[0]?.getTime(), next: after(now) }
}
