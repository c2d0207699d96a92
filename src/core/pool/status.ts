/** Computes a pool's whole status anew in each reconcile, so that fields that no longer apply are cleared. */

import type { PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Note } from '../plan.ts'
import { poolConditions } from './conditions.ts'
import { highestIndex, type PartialPlan, type PoolFacts } from './facts.ts'
import { failureStatus } from './failures.ts'
import { overriddenSize } from './ignored-settings.ts'
import { isolationOf } from './isolation.ts'
import { placesOf } from './member.ts'
import { poolPhase } from './phase.ts'
import { countQueueTimeouts } from './queue-timeouts.ts'
import { recordHistory } from './revisions/record.ts'
import { trialStatus } from './revisions/trial.ts'
import { snapshotStatus } from './snapshots/report.ts'
import { type Target, targetOf } from './target.ts'
import { driftedCount, outcomeOf, upgradeOf } from './upgrade.ts'

export function poolStatus(facts: PoolFacts, planned: PartialPlan, notice: Note | undefined): PoolStatus {
  const { observed, by, queueLength } = facts
  const { pool, specHash } = observed
  const before = pool.status
  const upgrade = upgradeOf(facts, planned)
  const phase = poolPhase(facts, planned, upgrade !== undefined)
  const target = targetOf(facts, planned)
  return omitUndefined({
    observedGeneration: pool.metadata.generation,
    phase,
    ready: by.ready.length + facts.withdrawn.length,
    leased: by.leased.length,
    creating: by.creating.length,
    recycling: by.recycling.length,
    unhealthy: by.unhealthy.length,
    quarantined: by.quarantined.length,
    queueDepth: queueLength,
    warmTarget: target.total,
    schedule: facts.schedule,
    forecast: facts.forecast,
    overriddenSize: overriddenSize(pool),
    drifted: driftedCount(facts),
    // Keep the last known hash while it cannot be computed; clearing it would look like a template change.
    currentSpecHash: specHash.state === 'known' ? specHash.hash : before?.currentSpecHash,
    currentGates: specHash.state === 'known' ? specHash.gates : before?.currentGates,
    specHashSources: (specHash.state === 'known' ? specHash.sources : undefined) ?? before?.specHashSources,
    effectiveSurge: upgrade === undefined ? undefined : effectiveSurge(facts, target),
    upgrade,
    ...indexes(facts, planned),
    ...failureStatus(facts.failures),
    ...proofStatus(facts),
    isolation: isolationOf(observed),
    ...recordHistory(facts, outcomeOf(facts, upgrade)),
    trial: trialStatus(facts.trial),
    queueTimeouts: countQueueTimeouts(observed, facts.now),
    snapshot: snapshotStatus(facts, planned),
    goldenBackup: facts.snapshots.usable?.name,
    goldenTemplateDb: before?.goldenTemplateDb,
    goldenGeneration: before?.goldenGeneration,
    conditions: poolConditions(omitUndefined({ facts, planned, notice, phase, target, upgrade })),
  })
}

type ProofStatus = Pick<PoolStatus, 'workingSpecHash' | 'excusedWorkloads' | 'fallback'>

function proofStatus({ proof: { workingSpecHash, excused }, fallback }: PoolFacts): ProofStatus {
  return omitUndefined({
    workingSpecHash,
    excusedWorkloads: excused.length === 0 ? undefined : [...excused],
    fallback: fallback && {
      revision: fallback.revision,
      specHash: fallback.template.hash,
      ...failureStatus(fallback.failures),
    },
  })
}

/** Returns how much of the surge fits under the pool's member limit: the extra members that already exist, plus the free slots. */
function effectiveSurge({ members, options }: PoolFacts, { surge, warm, have }: Target): number {
  const onBoard = Math.max(0, have - warm)
  return Math.min(surge, onBoard + Math.max(0, options.ceiling - placesOf(members, options.ceiling)))
}

type Indexes = Pick<PoolStatus, 'highestIndex' | 'maxAttemptedIndex' | 'lastReadyMaxIndex'>

/**
 * Returns the highest member indexes so far. They include the members that this reconcile is about to create, because
 * the status is written before those members.
 */
function indexes(facts: PoolFacts, planned: PartialPlan): Indexes {
  const { observed, by } = facts
  const before = observed.pool.status
  const highest = highestIndex(facts, planned)
  const usable = [...by.ready, ...by.leased].map((member) => member.index)
  return {
    highestIndex: highest,
    maxAttemptedIndex: highest,
    lastReadyMaxIndex: Math.max(before?.lastReadyMaxIndex ?? 0, ...usable),
  }
}
