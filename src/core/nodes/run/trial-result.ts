/** Says in the result of an operation what its trials have not covered, and how far a suspect change has spread. */

import { SERVICE_CHECK_FAILED } from '../../../api/causes.ts'
import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { controllerKey } from '../../drain/pod.ts'
import { failingOnTargets } from '../availability/proof/moved-pods.ts'
import { lacksProof } from '../availability/proof/proof.ts'
import { targetNodes } from '../availability/proof/targets.ts'
import { getsTrial, hasPassedTrial, isUntried, movedUntried } from '../availability/proof/untried.ts'
import { titled } from '../availability/records/interruptions.ts'
import { findWorkload } from '../availability/workloads.ts'
import { hasDisrupted } from '../limits/repair.ts'
import { activeChecks, isFailing, resultOfCheck } from '../state/checks.ts'
import { isLeftUnproven, isNotChosen, isOfEarlierPart } from '../state/command.ts'
import { named } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { blamedNodes } from '../state/suspect.ts'

export function missingProof(facts: RunFacts, { phase }: Outcome): string | undefined {
  const { profile, lock, observed } = facts
  // Staying nodes have no change of their own, so they need a proof only if pods had to move.
  const hasChanged = lock.changed ?? observed.members.some(isLeftUnproven)
  const needsProof = { Returns: hasChanged, Replaced: hasDisrupted(facts), Removed: lock.evicted }[profile.fate]
  const isResumed =
    lock.changed !== undefined && observed.members.some((one) => isOfEarlierPart(one) && !isNotChosen(one))
  const where = isResumed ? 'node that was changed since the run was resumed' : profile.words.target
  return phase === 'Succeeded' && needsProof && lacksProof(facts)
    ? `Not proven: no pod that Kobe moved has run on a ${where}`
    : undefined
}

/** Returns a sentence about the workloads that the operation has moved but never tried, if it has succeeded. */
export function neverTried(facts: RunFacts, { phase }: Outcome): string[] {
  const moved = ((phase === 'Succeeded' && facts.lock.proven && facts.lock.workloads) || []).flatMap(
    ({ uid }) => findWorkload(facts, uid) ?? [],
  )
  const names = moved
    .filter((one) => (getsTrial(facts, one) ? isUntried(facts, one) : one.wanted > 0 && !hasPassedTrial(facts, one)))
    .map(({ name }) => name)
  return titled(`Never tried on a ${facts.profile.words.target}`, names)
}

/**
 * Describes the moved pods that fail on targets, if something else has ended the operation before their
 * nodes could become suspect. A repeat would otherwise spread the change without a warning.
 */
export function untestedFailures(facts: RunFacts, { reason, message }: Outcome): string[] {
  const failing = facts.lock.suspicion || reason === NodeReason.PodsFailing ? undefined : failingOnTargets(facts)
  return failing === undefined || message.includes(failing.message) ? [] : [failing.message]
}

/** Returns a sentence that counts the nodes which have the same change as the suspect ones, and may have the same fault. */
export function sameChange(facts: RunFacts): string[] {
  const blamed = facts.profile.fate === 'Removed' ? [] : blamedNodes(facts.lock)
  const { lock, profile, byName } = facts
  const digestOf = (name: string): string | undefined => byName.get(name)?.machine?.command?.digest
  const targets = [...targetNodes(facts)].filter((name) => !blamed.includes(name) && byName.has(name))
  const others = targets.filter((name) => blamed.some((one) => digestOf(one) === digestOf(name)))
  // The list of changed nodes keeps only the latest, so the count of finished nodes is used if it is larger.
  const finished = profile.fate === 'Returns' ? (lock.done ?? 0) - blamed.length - (targets.length - others.length) : 0
  const count = Math.max(others.length, finished)
  return blamed.length === 0 || count === 0
    ? []
    : [`${plural(count, 'other node has', 'other nodes have')} the same change: ${named(others)}`]
}

/** Returns true if the suspect nodes failed a trial, so that nothing speaks for the other nodes that have the change. */
export const isChangeInDoubt = (facts: RunFacts): boolean =>
  blamedNodes(facts.lock).length > 0 &&
  movedUntried(facts).some(({ pods }) =>
    pods.some((pod) => facts.lock.suspicion?.controllers.includes(controllerKey(pod))),
  )

/** Returns the alarm for a service check that has stopped the operation, or has made nodes suspect. */
export function serviceAlarm(facts: RunFacts, reason: string | undefined): string[] {
  const isFailingNow = activeChecks(facts).some(
    (check) => check.role === 'Service' && isFailing(resultOfCheck(facts, check)),
  )
  const hasFailed = facts.lock.suspicion?.raisedBy === 'ServiceCheck' || (reason !== undefined && isFailingNow)
  return hasFailed ? [SERVICE_CHECK_FAILED] : []
}
