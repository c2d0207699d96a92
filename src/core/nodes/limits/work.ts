/** Decides which nodes an operation still has to restart, upgrade or replace. */

import { memoize } from '../../../base/memoize.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import type { ClusterNode } from '../model.ts'
import { isDue, lendsPod } from '../state/command.ts'
import { isAutomatic } from '../state/operation.ts'
import { restartReason } from '../state/restart.ts'
import {
  differs,
  hasFailedToJoin,
  hasMachine,
  isOrphan,
  isSchedulableWorker,
  isSelected,
  isServing,
  isStopped,
  podsOn,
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

/** Only the drain of a later node moves a pod onto a changed one. After the last chosen node, one other node is asked for that pod. */
const needsLender = memoize(({ lock, observed, byName }: RunFacts): boolean => {
  const isStillToGo = (member: ClusterNode): boolean =>
    isDue(member) && !member.machine?.command?.leftOut && !member.machine?.command?.isSetAside && !isProtected(member)
  const hasAsked = lock.skipped?.some(({ name }) => lendsPod(byName.get(name)))
  return lock.changed !== undefined && !lock.proven && !hasAsked && !observed.members.some(isStillToGo)
})

const isProtected = ({ node, workload }: ClusterNode): boolean =>
  !!node?.doNotDisrupt || !!workload?.protectedPods?.length

const isLender = (facts: RunFacts, member: ClusterNode): boolean =>
  lendsPod(member) &&
  needsLender(facts) &&
  isSchedulableWorker(member) &&
  isServing(member) &&
  !isProtected(member) &&
  !member.workload?.longJobs.length &&
  podsOn(facts, member.name).some(needsNewPlace)

/**
 * Returns true if the operation has to change this node, for example because it is outdated, stopped or due for a
 * restart. An annotation left by an earlier operation does not count, because it is removed before any batch.
 */
export function isWork(facts: RunFacts, member: ClusterNode): boolean {
  if (facts.profile.changesVersion) return differs(facts, member)
  const replaces = facts.profile.launchesMachines
  if (replaces && hasFailedToJoin(facts, member)) return true
  if (isLender(facts, member)) return true
  if (!isSelected(facts.observed, member) || !facts.wanted.has(member.group)) return false
  if (isDueAgain(facts, member)) return true
  if (replaces) return isOrphan(member) || differs(facts, member) || needsRepair(facts, member)
  return isStopped(member) || needsRestart(facts, member)
}
