/**
 * Detects dead nodes early from their Leases. A node and its pods stay Ready for about 40 seconds after it has lost
 * power, but its kubelet normally renews a Lease every ten seconds. An operation pauses if it relies on a node that has
 * stopped renewing.
 */

import { findCondition } from '../../../../api/builtin/common.ts'
import type { CoordinationLease } from '../../../../api/builtin/coordination.ts'
import { NodeReason } from '../../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../../base/memoize.ts'
import type { LeaseReading } from '../../model.ts'
import { isSilent, lostNodes } from '../../state/leases.ts'
import { isGoingDown } from '../../state/node-progress.ts'
import { named, type Problem } from '../../state/problem.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { hasMembers } from '../members.ts'
import { findWorkload, isEndpoint, leavingNodes, leavingWorkloads, nodeNameOf } from '../workloads.ts'
import { failingDaemonsProblem } from './failing-daemons.ts'
import { isMovedByBatch } from './moved-pods.ts'
import { hasPodsNeedingBatch, nodesOfProof } from './proof.ts'
import { testedTargets } from './targets.ts'
import { closedProblem, lastBatchOf, lastFinished, returnedNodes } from './watched-nodes.ts'

const READING_LASTS_MS = 5_000

/** The kubelet's default Lease duration, which is assumed if a node's Lease could not be read. */
const DEFAULT_DURATION_MS = 40_000

/** Returns the nodes that run the serving members of the databases whose pods the batch moves. */
function nodesOfOtherMembers(facts: RunFacts): string[] {
  const { batch, lock } = facts
  if (batch === undefined) return []
  const moved = (lock.workloads ?? [])
    .filter((record) => isMovedByBatch(facts, record))
    .flatMap(({ uid }) => findWorkload(facts, uid) ?? [])
  return [...new Set([...leavingWorkloads(facts), ...moved])]
    .filter(hasMembers)
    .flatMap(({ pods }) => pods.filter(isEndpoint).map(nodeNameOf))
}

const MAX_REPLACEMENTS = 10

/** Returns the newest replacements that somebody else has launched. No batch has a record of them. */
function foreignReplacements(facts: RunFacts): string[] {
  if (facts.profile.fate !== 'Replaced' || facts.profile.launchesMachines) return []
  const createdAt = (name: string): string => facts.byName.get(name)?.node?.createdAt ?? ''
  return [...testedTargets(facts)].sort((a, b) => createdAt(a).localeCompare(createdAt(b))).slice(-MAX_REPLACEMENTS)
}

/** Returns the names of the nodes that were changed last. */
export function lastBatchNodes(facts: RunFacts): string[] {
  // The replacements of a running batch join before its drain, and must not take the place of the previous batch's.
  const earlier = returnedNodes(facts).filter(({ claimedAt }) => claimedAt < (facts.batch?.startedAt ?? ''))
  return [...lastFinished(facts), ...lastBatchOf(earlier)].map(({ name }) => name)
}

/**
 * Returns the Ready nodes that must be alive for the operation to go on: those of the last batch,
 * those that are testing the change, and those that run other members of a moved database. A node of the batch counts only
 * while it is drained beside another one.
 */
export const reliedOnNodes = memoize((facts: RunFacts): string[] => {
  // A node that has fallen silent stays in doubt, also if the pod for which it was read has been deleted since.
  const silent = [...(facts.observed.leases?.keys() ?? [])].filter((name) => isSilent(facts, name))
  const names = [
    ...lastBatchNodes(facts),
    ...foreignReplacements(facts),
    ...nodesOfProof(facts),
    ...nodesOfOtherMembers(facts),
    ...silent,
  ]
  const draining = [...leavingNodes(facts).keys()].filter((name) => !isGoingDown(facts.entries.get(name)))
  const counts = (name: string): boolean => !facts.entries.has(name) || (draining.length > 1 && draining.includes(name))
  return [...new Set(names)].filter((name) => counts(name) && facts.byName.get(name)?.node?.ready)
})

/** Returns the nodes outside of the batch whose Ready condition has just become Unknown. Their Leases show when they really stopped. */
export const justLostNodes = ({ byName, entries, now }: RunFacts): string[] =>
  [...byName.values()]
    .filter(({ name, node }) => {
      const ready = node?.ready === false ? findCondition(node.conditions, 'Ready') : undefined
      const sinceMs = now - momentOf(ready?.lastTransitionTime, 0)
      return ready?.status === 'Unknown' && sinceMs < DEFAULT_DURATION_MS && !entries.has(name)
    })
    .map(({ name }) => name)

export function silenceProblem(facts: RunFacts): Problem | undefined {
  const silent = facts.observed.leases?.size ? reliedOnNodes(facts).filter((name) => isSilent(facts, name)) : []
  if (silent.length === 0) return undefined
  const message = `${named(silent)} may be down: the Node is still Ready, but its kubelet has not renewed its Lease`
  return { reason: NodeReason.NodeSilent, message }
}

/**
 * Returns why the batch has to uncordon its drained nodes, or undefined if it need not. It has to if a lost node or a
 * node that its change has harmed keeps it paused, while Pending pods need the drained nodes.
 */
export function reasonToGiveBack(facts: RunFacts): string | undefined {
  const lost = [...lostNodes(facts).keys()].filter((name) => !facts.observed.leases?.get(name)?.isAfterLoss)
  const cause =
    lost.length > 0 ? `${named(lost)} may be down` : (closedProblem(facts) ?? failingDaemonsProblem(facts))?.message
  return cause !== undefined && hasPodsNeedingBatch(facts) ? cause : undefined
}

/**
 * Returns true if a node's Lease has to be read again. No read is needed while the last known renewal is recent enough
 * to show that the node is alive.
 */
export function needsReading(reading: LeaseReading | undefined, now: number): boolean {
  if (reading === undefined) return true
  const isClockAhead = momentOf(reading.renewTime, 0) > reading.firstReadAt
  return now - reading.readAt >= READING_LASTS_MS && (isClockAhead || now - reading.renewedAt > reading.durationMs / 2)
}

/**
 * Returns what is known about a node's Lease after another read. `lease` is undefined if that read failed. The node's
 * clock may be wrong, so a new renewal time is clamped to the period between the previous read and this one.
 */
export function nextReading(
  previous: LeaseReading | undefined,
  lease: CoordinationLease | undefined,
  now: number,
): LeaseReading {
  const renewTime = lease?.spec?.renewTime ?? undefined
  if (previous !== undefined && (renewTime === undefined || renewTime === previous.renewTime))
    return { ...previous, readAt: now }
  const earliest = previous?.renewTime === undefined ? 0 : previous.readAt
  return {
    renewTime,
    durationMs: (lease?.spec?.leaseDurationSeconds ?? 0) * 1000 || DEFAULT_DURATION_MS,
    renewedAt: Math.min(now, Math.max(earliest, momentOf(renewTime, 0))),
    firstReadAt: now,
    readAt: now,
  }
}
