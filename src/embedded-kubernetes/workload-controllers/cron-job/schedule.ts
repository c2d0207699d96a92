/** Schedules as CronJobs write them. All times are epoch milliseconds. */
import { Cron } from 'croner'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { durationNanos } from '../../../base/go-duration.ts'

interface Runs {
  /** The latest run after `since` that is not in the future. */
  readonly due: number | undefined
  readonly next: number | undefined
}

/** RFC 3339, with the offset that the zone has at that time. */
export function localTimestamp(time: number, timeZone: string | undefined): string {
  if (timeZone === undefined) return formatTimestamp(time)
  const named = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }).format(time)
  const [offset = '+00:00'] = /[+-]\d\d:\d\d/.exec(named) ?? []
  if (offset === '+00:00') return formatTimestamp(time)
  return formatTimestamp(time - Date.parse(`1970-01-01T00:00:00${offset}`)).replace('Z', offset)
}

/** @throws Error for a schedule or time zone that cannot be read */
export function runsOf(
  spec: { readonly schedule: string; readonly timeZone?: string },
  since: number,
  now: number,
): Runs {
  const every = durationNanos(/^@every (.+)$/.exec(spec.schedule)?.[1] ?? '')
  if (every !== undefined) {
    const period = Math.max(1, Number(every / 1_000_000_000n)) * 1000
    const latest = now - ((now - since) % period)
    return { due: latest > since ? latest : undefined, next: latest + period }
  }
  // If both days are restricted, either one suffices. A step of 1 restricts nothing.
  const pattern = spec.schedule.replaceAll('?', '*').replaceAll(/\*\/1\b/g, '*')
  const cron = new Cron(pattern, { timezone: spec.timeZone ?? 'UTC', sloppyRanges: true })
  const after = (time: number) => cron.nextRun(new Date(time))?.getTime()
  const first = after(since)
  if (first === undefined || first > now) return { due: undefined, next: first }
  // `previousRuns` leaves out the second that it is given.
  return { due: cron.previousRuns(1, new Date(now - (now % 1000) + 1000))[0]?.getTime(), next: after(now) }
}
