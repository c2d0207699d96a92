/** Explains which members of a pool are outdated, and why. */

import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { ConditionType } from '../../api/v1alpha1/conditions.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { explainMembers } from '../../core/pool/explain-members.ts'
import type { NoteView } from '../server/note-schema.ts'
import type { PoolExplanation } from './pool-explanation-schema.ts'
import { conditionView, forecastView, scheduleView, stalledView } from './pool-view.ts'

export function poolExplanation(
  pool: ClusterPool,
  members: readonly ClusterInstance[],
  notes: NoteView[],
): PoolExplanation {
  const { status } = pool
  return omitUndefined({
    name: pool.metadata.name,
    specHash: status?.currentSpecHash,
    sources: status?.specHashSources,
    stalled: stalledView(pool),
    notice: conditionView(pool, ConditionType.Notice),
    schedule: scheduleView(pool),
    forecast: forecastView(pool),
    members: explainMembers(pool, members).map(({ sources, changes, ...member }) => ({
      ...member,
      changedSources: [...sources],
      changes: [...changes],
    })),
    notes,
  })
}
