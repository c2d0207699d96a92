/** Decides what becomes of a time that a machine with a wrong clock has stored. */

import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import type { RunRecord } from './record.ts'

const MAX_AHEAD_MS = 300_000

/** Returns true if a time that should be in the past is too far in the future to be believed. */
export const isAhead = (time: string | undefined, now: number): boolean =>
  (parseTimestamp(time) ?? now) > now + MAX_AHEAD_MS

/** The fields that hold the end of a wait, and so may rightly be in the future. */
const DEADLINES: ReadonlySet<string> = new Set(['deadline', 'eta', 'soakUntil', 'waitUntil'])

/**
 * Returns the record with `now` in place of each past time that is ahead, so that the waits which count from those
 * times begin anew. Deadlines move back as far as the latest such time does.
 */
export function withoutTimesAhead(record: RunRecord, now: number): RunRecord {
  const { startedAt, commands, parts, cluster, operation, lastBatch } = record
  const text = JSON.stringify({ startedAt, commands: [...commands], parts, cluster, operation, lastBatch })
  const parse = (change: (field: string, time: number) => number) =>
    JSON.parse(text, (field, value: unknown) =>
      typeof value === 'string' && isAhead(value, now) ? formatTimestamp(change(field, Date.parse(value))) : value,
    )
  let leadMs = 0
  parse((field, time) => {
    if (!DEADLINES.has(field)) leadMs = Math.max(leadMs, time - now)
    return time
  })
  if (leadMs === 0) return record
  const corrected = parse((field, time) => (DEADLINES.has(field) ? time - leadMs : now))
  return { ...record, ...corrected, commands: new Map(corrected.commands) }
}
