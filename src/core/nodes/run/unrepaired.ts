/**
 * Tracks the nodes on which operations have failed. A failure is over when its nodes are repaired, and not when some
 * later operation succeeds.
 */

import { MAX_BATCH, type ManagedClusterStatus, type Outcome } from '../../../api/v1alpha1/managed-cluster.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import type { ClusterNode } from '../model.ts'
import { replacementReasons } from '../state/out-of-date.ts'
import { completedRestart, requestedRestart } from '../state/restart.ts'
import { isServing, type RunFacts } from '../state/run-facts.ts'
import { bounded } from '../state/stored-lists.ts'
import { failedEntries } from './blame.ts'

/** Returns the nodes on which an earlier operation failed, and that are still down, out of date or waiting for their restart. */
export function unrepairedNodes(facts: RunFacts): ClusterNode[] {
  const { status } = facts.observed.cluster
  return (status?.failedNodes ?? []).flatMap((name) => {
    const member = facts.byName.get(name)
    if (member === undefined) return []
    const target = { settings: facts.groups.get(member.group)?.settings ?? {}, version: status?.upgrade?.version }
    const awaitsRestart = requestedRestart(member) !== undefined && !completedRestart(facts, member)
    return !isServing(member) || awaitsRestart || replacementReasons(member, target).length > 0 ? member : []
  })
}

/**
 * Returns the cluster's `lastError` to store with the operation's next lock. An earlier error goes when a node is done
 * and no failed one is left, because it would otherwise be shown as the present until the operation ends.
 */
export function errorBeside(facts: RunFacts, next: OperationLock): string | undefined {
  const { lastError } = facts.observed.cluster.status ?? {}
  const hasFinishedNode = (next.done ?? 0) > (facts.lock.done ?? 0)
  return hasFinishedNode && unrepairedNodes(facts).length === 0 ? undefined : lastError
}

/** Returns the failed nodes to record in the cluster's status when this operation releases it. */
export function failedNodesAfter(facts: RunFacts): string[] | undefined {
  const failed = failedEntries(facts)
  return bounded([...new Set([...failed, ...unrepairedNodes(facts)].map(({ name }) => name))], MAX_BATCH)
}

/** Returns those of `failedNodesAfter` that were taken down in place, so that their change has failed and not their drain. */
export function failedChangesAfter(facts: RunFacts): string[] | undefined {
  const names = failedNodesAfter(facts)?.filter((name) => {
    const entry = facts.entries.get(name)
    if (entry?.failed === undefined) return facts.observed.cluster.status?.failedChanges?.includes(name)
    return facts.profile.fate === 'Returns' && entry.stopRequestedAt !== undefined
  })
  return names?.length ? names : undefined
}

/** Returns `status.upgrade` for the time after this operation. */
export function upgradeAfter(facts: RunFacts, { phase }: Outcome): ManagedClusterStatus['upgrade'] {
  const { observed, profile, batch, byName } = facts
  const record = observed.cluster.status?.upgrade
  if (profile.changesVersion && phase === 'Succeeded') return undefined
  const isPast = batch?.nodes.some(({ name, upgrade }) => upgrade === 'Node' && byName.get(name)?.type === 'control')
  return record && isPast ? { ...record, clusterStepDone: true } : record
}
