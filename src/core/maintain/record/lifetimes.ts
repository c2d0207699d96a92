/** Says how long each field of a run's record lasts. A new field does not compile until it has a row. */

import { lastingIn } from '../../nodes/state/lifetimes.ts'
import type { RunRecord } from './record.ts'

/**
 * - `Part` ends at any resume. Only a resume can change the command, so whatever holds for one command ends here too.
 * - `Run` ends when a schedule starts anew.
 * - `Schedule` passes to the schedule's next run. `startedAnew` drops those of its entries that are finished.
 */
type Lifetime = 'Part' | 'Run' | 'Schedule'

const lasting = lastingIn<RunRecord>()

const LIFETIMES = {
  ...lasting('Part', 'boots', 'acknowledged', 'blocked'),
  ...lasting('Run', 'id', 'startedAt', 'options', 'nodes', 'outdated', 'retaken', 'seen', 'seenAtStart'),
  ...lasting('Run', 'packedTimeline', 'earlierGaps', 'parts', 'provenParts', 'unprovenBefore'),
  ...lasting('Schedule', 'selection', 'commands', 'failures', 'failedBefore', 'systems'),
  ...lasting('Schedule', 'cluster', 'operation', 'lastBatch', 'resumes'),
} satisfies Record<keyof RunRecord, Lifetime>

const select = (record: RunRecord, keeps: (lifetime: Lifetime) => boolean): object =>
  Object.fromEntries(Object.entries(record).filter(([field]) => keeps(LIFETIMES[field as keyof RunRecord])))

/** Returns the fields that a resume keeps. */
export const afterPart = (record: RunRecord) => select(record, (lifetime) => lifetime !== 'Part') as RunRecord

/** Returns the fields that the next run of a schedule inherits. */
export const afterRun = (record: RunRecord) =>
  select(record, (lifetime) => lifetime === 'Schedule') as Partial<RunRecord> & Pick<RunRecord, 'selection'>
