/** Keeps a copy of a maintenance run's timeline in its record, so that the report of a resumed run covers the run from its start. */
import { omitUndefined } from '../base/omit-undefined.ts'
import type { RunRecord } from '../core/maintain/record/record.ts'
import { type Timeline, trimTimeline } from '../core/timeline/timeline.ts'
import { packJson, unpackJson } from '../kube/owned-record.ts'

/**
 * The size limits of the packed timeline. While a process works, every write of the record carries it, so it has to be
 * small. The copy that a process leaves at its end only has to fit into the ConfigMap.
 */
const MAX_PACKED_BYTES = { working: 8_000, ended: 150_000 }

/**
 * Returns the record with a copy of the timeline. If the timeline is too long, the record keeps the last copy that
 * fitted, so that the report still has the first part.
 */
export function withTimeline(record: RunRecord, timeline: Timeline, when: keyof typeof MAX_PACKED_BYTES): RunRecord {
  const copies = [packJson(trimTimeline(timeline)), record.packedTimeline]
  const packedTimeline = copies.find((copy) => copy !== undefined && copy.length <= MAX_PACKED_BYTES[when])
  return packedTimeline === record.packedTimeline ? record : omitUndefined<RunRecord>({ ...record, packedTimeline })
}

export const storedTimeline = (record: RunRecord): Timeline | undefined => unpackJson<Timeline>(record.packedTimeline)
