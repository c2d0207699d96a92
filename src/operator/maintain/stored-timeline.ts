/** Keeps a copy of a maintenance run's timeline in its record, so that the report of a resumed run covers the run from its start. */
import type { RunRecord } from '../../core/maintain/record.ts'
import { type Timeline, trimTimeline } from '../../core/timeline/timeline.ts'
import { packJson, unpackJson } from '../../kube/owned-record.ts'

/** The size limit of the packed timeline. A larger one could make the record too large for its ConfigMap. */
const MAX_PACKED_BYTES = 150_000

/**
 * Returns the record with a copy of the timeline. If the timeline is too long, the record keeps the last copy that
 * fitted, so that the report still has the first part.
 */
export function withTimeline(record: RunRecord, timeline: Timeline): RunRecord {
  const packedTimeline = packJson(trimTimeline(timeline))
  return packedTimeline.length > MAX_PACKED_BYTES ? record : { ...record, packedTimeline }
}

export const storedTimeline = (record: RunRecord): Timeline | undefined => unpackJson<Timeline>(record.packedTimeline)
