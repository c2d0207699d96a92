/**
 * Finds what makes an operation wait although every node and pod is Ready. Examples are a kubelet that has stopped
 * renewing its Lease, a changed node that repels pods, lacks a resource or fails a DaemonSet, and the user's health checks.
 */

import { parseDuration } from '../../../api/duration.ts'
import { DEFAULT_NODE_CHECK_TIMEOUT, DEFAULT_RECOVERY_TIMEOUT } from '../../../api/v1alpha1/check-timeouts.ts'
import type { NodeHealthCheck } from '../../../api/v1alpha1/health-check.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { hasDisplacedPods, isEvicting } from '../availability/evicted-pods.ts'
import { failingDaemonsProblem } from '../availability/proof/failing-daemons.ts'
import { silenceProblem } from '../availability/proof/live-nodes.ts'
import { hasPodsWaitingForBatch } from '../availability/proof/proof.ts'
import {
  changedLastBefore,
  closedProblem,
  isOutOfService,
  isUnsettled,
  openNodeChecks,
  returnedNodes,
} from '../availability/proof/watched-nodes.ts'
import { isDamaged } from '../availability/records/damage.ts'
import { leavingNodes } from '../availability/workloads.ts'
import { isRolledBack } from '../limits/repair.ts'
import type { ClusterNode, HealthFacts } from '../model.ts'
import {
  activeChecks,
  clusterRecoveryChecks,
  describeResult,
  isFailing,
  isNodeCheck,
  resultOfCheck,
  serviceChecks,
} from '../state/checks.ts'
import { named, type Problem, type TimedProblem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { replacementProblem } from './replacements.ts'

const hasPassed = ({ spec }: RunFacts, { passes }: HealthFacts): boolean => passes >= spec.pace.consecutive

/** Returns a problem for the first health check that has no `role` and has not passed often enough in a row. */
export function failingCheck(facts: RunFacts): Problem | undefined {
  for (const check of activeChecks(facts).filter(({ role }) => role === undefined)) {
    const result = resultOfCheck(facts, check)
    if (hasPassed(facts, result) || mayBeOwnDoing(facts, check.type)) continue
    const count = `${result.passes} of ${facts.spec.pace.consecutive} passes in a row`
    return { reason: NodeReason.HealthCheckFailing, message: `health check ${check.name}: ${count}: ${result.message}` }
  }
  return undefined
}

const INFRASTRUCTURE: ReadonlySet<NodeHealthCheck['type']> = new Set([
  'nodesReady',
  'machinesRunning',
  'controlPlane',
  'etcdQuorum',
])

/**
 * Returns true if a check of this type may be failing only because the running batch has evicted pods. Such a failure
 * is ignored, because pausing the batch would keep those pods from coming back.
 */
function mayBeOwnDoing(facts: RunFacts, type: NodeHealthCheck['type']): boolean {
  if (INFRASTRUCTURE.has(type)) return false
  return hasDisplacedPods(facts) || ((type === 'workloads' || type === 'pdbHeadroom') && isEvicting(facts))
}

/** Returns the checks that have not passed, with their results. Those that fail come before those that only lack a result. */
const openChecks = (facts: RunFacts, checks: readonly NodeHealthCheck[]) =>
  checks
    .map((check) => ({ check, result: resultOfCheck(facts, check) }))
    .filter(({ result }) => !hasPassed(facts, result))
    .sort((a, b) => Number(isFailing(b.result)) - Number(isFailing(a.result)))

function serviceProblem(facts: RunFacts): Problem | undefined {
  const [open] = openChecks(facts, serviceChecks(facts))
  if (open === undefined || hasPodsWaitingForBatch(facts)) return undefined
  const { check, result } = open
  const nodes = isFailing(result) && result.streak ? changedLastBefore(facts, result.streak.from) : []
  const hint = nodes.length === 0 ? '' : ` (changed last before it began: ${named(nodes)})`
  const reason = isFailing(result) ? NodeReason.HealthCheckFailing : NodeReason.HealthCheckPending
  return { reason, message: describeResult(facts, check, result) + hint }
}

function recoveryProblemOf(facts: RunFacts, check: NodeHealthCheck, result: HealthFacts): TimedProblem {
  const byDefault = isNodeCheck(check) ? DEFAULT_NODE_CHECK_TIMEOUT : DEFAULT_RECOVERY_TIMEOUT
  const timeoutMs = parseDuration(check.recoveryTimeout ?? byDefault) ?? 0
  return {
    reason: isNodeCheck(check) ? NodeReason.NodeCheckFailing : NodeReason.RecoveryCheckFailing,
    message: describeResult(facts, check, result),
    // The timeout applies only once the check has really failed. After a restart of Kobe, the stored waiting time could
    // otherwise expire before the check has run once.
    recoveryTimeoutMs: isFailing(result) ? timeoutMs : Number.POSITIVE_INFINITY,
  }
}

/**
 * Returns a problem for each check with the role `Recovery` that has not passed. These checks are expected to fail
 * while a node is being changed, so they count only between batches.
 */
function recoveryProblems(facts: RunFacts): TimedProblem[] {
  if (facts.batch !== undefined) return []
  const ofCluster = openChecks(facts, clusterRecoveryChecks(facts))
  const ofNodes = returnedNodes(facts).flatMap((node) => openNodeChecks(facts, node))
  return [...ofNodes, ...ofCluster].map(({ check, result }) => recoveryProblemOf(facts, check, result))
}

/** Returns the problems that hold back the running batch, the next batch or the successful end of the operation. */
export const signalProblems = (facts: RunFacts): TimedProblem[] =>
  [
    replacementProblem(facts),
    silenceProblem(facts),
    closedProblem(facts),
    failingDaemonsProblem(facts),
    serviceProblem(facts),
    ...recoveryProblems(facts),
  ].filter((problem) => problem !== undefined)

/**
 * Returns true if these nodes are changed again after a failure, or go back to their previous image. The problems of
 * `signalProblems` do not hold such nodes back, because the nodes may be their very cause.
 */
export function isRepeat(facts: RunFacts, going: readonly ClusterNode[]): boolean {
  const isLeftMarked = ({ node }: ClusterNode): boolean => facts.batch === undefined && node?.mark !== undefined
  // During a batch, only nodes that are still up and waiting for their drain are judged. The others are down or
  // cordoned because of the batch itself, which does not make them a repeat.
  const staying = facts.batch === undefined ? going : going.filter(({ name }) => leavingNodes(facts).has(name))
  // A retried node that is in service is exempt only if it is the first node of the run. The corrected change has to
  // pass the checks before a second node follows.
  const isFirst = staying.length === 1 && facts.lock.changed === undefined
  const isExempt = (one: ClusterNode): boolean => isOutOfService(one) || (isFirst && isUnsettled(one))
  return (
    staying.length > 0 &&
    staying.every((one) => isExempt(one) || isLeftMarked(one) || isDamaged(facts, one) || isRolledBack(facts, one))
  )
}
