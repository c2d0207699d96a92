/**
 * Returns the status of the pool's upgrade, or undefined if none is in progress. An upgrade lasts from the template
 * change until the new template has worked, the Ready and Leased members are back at the warm target, no unleased
 * member is outdated, and the surge is gone. Outdated leased members do not prolong it; they are replaced when their
 * leases end.
 */
import { formatTimestamp } from '../../api/timestamp.ts'
import type { UpgradeStatus } from '../../api/v1alpha1/cluster-pool.ts'
import type { Revision } from '../../api/v1alpha1/pool-revisions.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { PartialPlan, PoolFacts } from './facts.ts'
import { awaitsResume } from './facts.ts'
import type { Member } from './member.ts'
import { healthyAt } from './phase.ts'
import { currentRevision } from './revisions/history.ts'
import { inBackoff } from './rules/backoff.ts'
import { isDriftRecycle } from './rules/drifted-ready-rule.ts'
import { ownWritesUnseen } from './rules/expectations.ts'

export function upgradeOf(facts: PoolFacts, planned: PartialPlan): UpgradeStatus | undefined {
  const { observed, by, withdrawn, trial, now } = facts
  const before = observed.pool.status?.upgrade
  if (observed.specHash.state !== 'known') return before
  const pending = [...by.ready, ...withdrawn, ...by.creating].filter((member) => member.drifted)
  const isUnproven = trial?.isUpgrade === true && !trial.isUntried
  const isOpen = pending.length > 0 || isUnproven || awaitsResume(facts)
  if (!isOpen && (before === undefined || isOver(facts, planned))) return undefined
  const oldHash = before === undefined ? commonHash(pending) : before.oldHash
  return omitUndefined({
    startedAt: before?.startedAt ?? formatTimestamp(now),
    oldHash,
    newHash: observed.specHash.hash,
    remaining: driftedCount(facts),
  })
}

/** Returns the number of outdated members that are Creating, Ready or Leased. */
export const driftedCount = ({ by, withdrawn }: PoolFacts): number =>
  [...by.ready, ...withdrawn, ...by.creating, ...by.leased].filter((member) => member.drifted).length

/** Returns the outcome of the current revision, or undefined while the template cannot be read. */
export function outcomeOf(facts: PoolFacts, upgrade: UpgradeStatus | undefined): Revision['outcome'] | undefined {
  const { observed, trial, history, unsupported } = facts
  if (observed.specHash.state !== 'known') return undefined
  if (trial !== undefined && (trial.failure !== undefined || unsupported.length > 0)) return 'Failed'
  if (upgrade !== undefined) return 'Progressing'
  if (trial !== undefined) return trial.isUntried ? 'Untried' : 'Progressing'
  return isFilled(facts) || currentRevision(history)?.outcome === 'Complete' ? 'Complete' : 'Progressing'
}

const isFilled = (facts: PoolFacts): boolean =>
  facts.by.ready.length + facts.by.leased.length >= healthyAt(facts, false)

function isOver(facts: PoolFacts, planned: PartialPlan): boolean {
  const { by } = facts
  // The scale-down rule removes no surplus while writes are missing from the cache or during backoff, so the upgrade's
  // extra members may still exist.
  if (ownWritesUnseen(facts) || inBackoff(facts)) return false
  return (
    isFilled(facts) &&
    !by.recycling.some(isDriftRecycle) &&
    planned.actions.every((action) => action.kind !== 'RecycleInstance')
  )
}

/** Returns the most frequent spec hash among the members. Ties are broken alphabetically. */
function commonHash(members: readonly Member[]): string | undefined {
  const counts = new Map<string, number>()
  for (const { specHash } of members) if (specHash !== undefined) counts.set(specHash, (counts.get(specHash) ?? 0) + 1)
  const ordered = [...counts].sort(([left, n], [right, m]) => m - n || (left < right ? -1 : 1))
  return ordered[0]?.[0]
}
