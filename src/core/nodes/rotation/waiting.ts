/**
 * Records the work that is due in automatic mode, and detects when it is blocked. It looks only at whether nodes get
 * finished, so it covers every reason for waiting.
 *
 *   waiting -> stalled   a maintenance window is open
 *   stalled -> blocked   no node was finished for `policy.blockedAfter`, or from the opening of a window to its close
 *   any     -> waiting   a node was finished; or the window closed on an operation that was going well
 */
import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { PolicyStatus } from '../../../api/v1alpha1/rotation-policy.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { totalBakeMs } from '../schedule/waves.ts'
import { missingData } from '../state/problem.ts'
import { momentOf } from '../state/run-facts.ts'
import type { Drift } from './drift.ts'
import type { RotationObserved } from './model.ts'

type Waiting = NonNullable<PolicyStatus['waiting']>
type Stall = NonNullable<Waiting['stall']>

/**
 * The default of `policy.blockedAfter`. It is less than a day, so that a stuck node is reported even if other nodes are
 * restarted every night.
 */
const DEFAULT_BLOCKED_AFTER_MS = 12 * 3_600_000

const isUnderWay = ({ reason }: { readonly reason: string }): boolean =>
  reason === NodeReason.Drifted || reason === NodeReason.Operating

export function blockedWork({ status }: ManagedCluster): Pick<Stall, 'reason' | 'message'> | undefined {
  const stall = status?.policy?.waiting?.stall
  if (!stall?.blocked) return undefined
  return { reason: stall.reason, message: `no progress since ${stall.since}: ${stall.message}` }
}

/**
 * Returns the new value of `status.policy.waiting`, or undefined if no work is due. `status` is the policy status from
 * this reconcile. A cluster that cannot be read keeps its count of waiting nodes, and can stall even if that count is
 * 0.
 */
export function trackWaiting(
  observed: RotationObserved,
  due: readonly Drift[],
  status: PolicyStatus,
  now: number,
): Waiting | undefined {
  const before = observed.cluster.status?.policy?.waiting ?? { nodes: 0, since: formatTimestamp(now) }
  if (missingData(observed) !== undefined) return withStall(observed, before, status, now)
  const nodes = new Set(due.flatMap(({ members }) => members.map(({ name }) => name))).size
  if (nodes === 0) return undefined
  if (before.nodes === 0) return withStall(observed, { nodes, since: formatTimestamp(now) }, status, now)
  return withStall(observed, nodes < before.nodes ? { nodes, since: before.since } : { ...before, nodes }, status, now)
}

function withStall(observed: RotationObserved, waiting: Waiting, status: PolicyStatus, now: number): Waiting {
  const { cluster, earlierWaves } = observed
  const bakesUntil = momentOf(waiting.since, now) + totalBakeMs(cluster, earlierWaves)
  if (status.reason === NodeReason.WaveWaiting && now < bakesUntil && !waiting.stall?.blocked)
    return { nodes: waiting.nodes, since: waiting.since }
  const stall =
    status.nextWindow === undefined
      ? whileOpen(observed, waiting.stall, status, now)
      : waiting.stall && whileClosed(waiting.stall, status)
  const limitMs = parseDuration(cluster.spec.policy.blockedAfter ?? '') ?? DEFAULT_BLOCKED_AFTER_MS
  const isLate = stall !== undefined && now >= momentOf(stall.since, now) + limitMs
  return omitUndefined<Waiting>({ ...waiting, stall: isLate ? { ...stall, blocked: true } : stall })
}

function whileOpen({ cluster }: RotationObserved, stall: Stall | undefined, status: PolicyStatus, now: number): Stall {
  // During a retry, the stall keeps the reason of the earlier failure, which says more than that the retry is running.
  const { reason, message } = stall !== undefined && isUnderWay(status) && status.attempt?.failures ? stall : status
  const hasOpened = cluster.status?.policy?.nextWindow !== undefined
  return { since: formatTimestamp(now), ...stall, reason, message, ...(hasOpened && { spansOpening: true }) }
}

function whileClosed(stall: Stall, { reason, attempt }: PolicyStatus): Stall | undefined {
  // The stall is left unchanged while an operation is running, because the last batch of the window may still finish.
  if (reason === NodeReason.Operating || stall.blocked) return stall
  const failure = attempt?.failures ? attempt.result : undefined
  const last = failure && isUnderWay(stall) ? { ...stall, reason: NodeReason.RetryBackoff, message: failure } : stall
  if (last.spansOpening) return { ...last, blocked: true }
  return isUnderWay(last) ? undefined : last
}
