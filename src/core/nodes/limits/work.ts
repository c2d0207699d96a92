/** Which members an operation still has to restart or replace. */

import type { ClusterNode } from '../model.ts'
import { runsCommands } from '../state/command.ts'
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
import { isReplace } from '../state/strategy.ts'
import { isSuspect } from '../state/suspect.ts'
import { isDead, isNamed } from './repair.ts'

const needsRestart = (facts: RunFacts, member: ClusterNode): boolean =>
  differs(facts, member) || restartReason(facts, member) !== undefined

/** Only a person repeats a change that has failed. In a run of commands, the provider says which nodes are due. */
const isDueAgain = (facts: RunFacts, member: ClusterNode): boolean =>
  isSuspect(member) && !isAutomatic(facts.observed.operation) && !runsCommands(facts)

/** A rotation replaces a dead node even if it is up to date: a worker always, any other node if it was named. */
export const needsRepair = (facts: RunFacts, member: ClusterNode): boolean =>
  isDead(facts, member) && ((member.type === 'worker' && hasMachine(member)) || isNamed(facts, member))

/** Whether this run has to roll the member, because it differs or is stopped. Marks alone are removed before any batch. */
export function isWork(facts: RunFacts, member: ClusterNode): boolean {
  if (facts.lock.type === 'Upgrade') return differs(facts, member)
  const replaces = isReplace(facts.observed)
  if (replaces && hasFailedToJoin(facts, member)) return true
  if (!isSelected(facts.observed, member) || !facts.wanted.has(member.group)) return false
  if (replaces) return isOrphan(member) || differs(facts, member) || needsRepair(facts, member)
  return isStopped(member) || isDueAgain(facts, member) || needsRestart(facts, member)
}
