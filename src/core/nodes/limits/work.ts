/** Decides which nodes an operation still has to restart, upgrade or replace. */

import type { ClusterNode } from '../model.ts'
import { isAutomatic } from '../state/operation.ts'
import { restartReason } from '../state/restart.ts'
import {
  differs,
  hasFailedToJoin,
  hasMachine,
  isOrphan,
  isSelected,
  isStopped,
  type RunFacts,
} from '../state/run-facts.ts'
import { isSuspect } from '../state/suspect.ts'
import { isDead, isNamed } from './repair.ts'

const needsRestart = (facts: RunFacts, member: ClusterNode): boolean =>
  differs(facts, member) || restartReason(facts, member) !== undefined

/**
 * Returns true if a node that an earlier change has probably broken should be changed again. An automatic operation
 * does that only once somebody has resumed it.
 */
const isDueAgain = (facts: RunFacts, member: ClusterNode): boolean =>
  isSuspect(member) &&
  (!isAutomatic(facts.observed.operation) || facts.lock.resumes !== undefined) &&
  facts.profile.retakesSuspects

/**
 * Returns true if a rotation replaces this node because it is dead, even if it is up to date. It replaces a dead worker
 * that still has a machine, and any other dead node only if the operation names it.
 */
export const needsRepair = (facts: RunFacts, member: ClusterNode): boolean =>
  isDead(facts, member) && ((member.type === 'worker' && hasMachine(member)) || isNamed(facts, member))

/**
 * Returns true if the operation has to change this node, for example because it is outdated, stopped or due for a
 * restart. An annotation left by an earlier operation does not count, because it is removed before any batch.
 */
export function isWork(facts: RunFacts, member: ClusterNode): boolean {
  if (facts.profile.changesVersion) return differs(facts, member)
  const replaces = facts.profile.launchesMachines
  if (replaces && hasFailedToJoin(facts, member)) return true
  if (!isSelected(facts.observed, member) || !facts.wanted.has(member.group)) return false
  if (isDueAgain(facts, member)) return true
  if (replaces) return isOrphan(member) || differs(facts, member) || needsRepair(facts, member)
  return isStopped(member) || needsRestart(facts, member)
}
