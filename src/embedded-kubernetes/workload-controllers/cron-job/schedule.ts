/** Computes the run times of a CronJob's schedule. All times are in epoch milliseconds. */
import { Cron } from 'croner'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { durationNanos } from '../../../base/go-duration.ts'

interface Runs {
  /** The latest scheduled time after `since` that is not in the future, or undefined if no run is due. */
  readonly due: number | undefined
  readonly next: number | undefined
}

/** Formats a time in RFC 3339, with the UTC offset that `timeZone` has at that time. */
export function localTimestamp(time: number, timeZone: string | undefined): string {
  if (timeZone === undefined) return formatTimestamp(time)
  const named = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }).format(time)
  const [offset = '+00:00'] = /[+-]\d\d:\d\d/.exec(named) ?? []
  if (offset === '+00:00') return formatTimestamp(time)
  return formatTimestamp(time - Date.parse(`1970-01-01T00:00:00${offset}`)).replace('Z', offset)
}

/**
 * Returns the run that is due and the next run of a schedule.
 * @throws Error if the schedule or the time zone is invalid
 */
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
  // If a schedule restricts both the day of the month and the day of the week, a match of either is enough. `?` and a
  // step of 1 are rewritten to `*`, so that they do not count as a restriction.
  const pattern = spec.schedule.replaceAll('?', '*').replaceAll(/\*\/1\b/g, '*')
  const cron = new Cron(pattern, { timezone: spec.timeZone ?? 'UTC', sloppyRanges: true })
  const after = (time: number) => existing(cron, (from) => cron.nextRun(from), new Date(time))
  const first = after(since)
  if (first === undefined || first > now) return { due: undefined, next: first }
  // `previousRuns` excludes the second that it is given, so it gets the next second in order to include a run that is due now.
  const due = existing(cron, (from) => cron.previousRuns(1, from)[0], new Date(now - (now % 1000) + 1000))
  return { due, next: after(now) }
}

/** A schedule can have a run in each minute of the hour that daylight saving time leaves out. */
const MAX_SKIPPED_RUNS = 120

/** Returns the first run that `step` finds whose local time exists. The library moves the others, whereas Kubernetes skips them. */
function existing(cron: Cron, step: (from: Date) => Date | null | undefined, start: Date): number | undefined {
  let run = step(start)
  for (let skipped = 0; run && !cron.match(run) && skipped < MAX_SKIPPED_RUNS; skipped++) run = step(run)
  return run?.getTime()
}
