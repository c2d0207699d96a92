/** Converts a NodeOperation to the form in which the HTTP API returns it. */
import { afterCancellation, remedyText } from '../../api/remedy.ts'
import { parseTimestamp } from '../../api/timestamp.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, OperationNode } from '../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../api/v1alpha1/node-phases.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { withoutForecast } from '../../core/nodes/gaps/report-gaps.ts'
import { isUnfinished } from '../../core/nodes/run/operation-status.ts'
import { hasEnded, isRefused, reasonOf, remedySubjectOf } from '../../core/nodes/state/operation.ts'
import type { OperationView } from './operation-schema.ts'
import { presentStatus } from './present-outcome.ts'
import { recoveryOf } from './recovery.ts'

/**
 * Returns the API's view of an operation. `now` is in epoch milliseconds. Without `cluster`, the remedy assumes that no
 * later operation has run on the cluster, and the texts are as they were stored.
 */
export function operationView(operation: NodeOperation, now: number, cluster?: ManagedCluster): OperationView {
  const { metadata, spec } = operation
  const status = presentStatus(operation, cluster)
  const ended = hasEnded(operation)
  const recovery = recoveryOf(operation, cluster)
  return omitUndefined({
    name: metadata.name,
    uid: metadata.uid,
    cluster: spec.clusterRef.name,
    type: spec.type,
    strategy: spec.strategy,
    phase: status.phase ?? OperationPhase.Pending,
    ended,
    refused: isRefused(operation) || undefined,
    state: status.state,
    reason: reasonOf(operation),
    message: status.message,
    remedy: remedyView(operation, cluster, recovery),
    recovery,
    hold: status.hold,
    gaps: status.gaps && withoutForecast(status.gaps),
    forcedPods: status.forcedPods,
    result: status.result,
    createdAt: metadata.creationTimestamp,
    startedAt: status.startedAt,
    endedAt: status.finishedAt,
    progress: status.counts,
    nodes: nodesOf(operation).map(nodeView),
    ...etaView(status.phase === OperationPhase.Frozen ? undefined : status.eta, now),
    secondsLeft: status.secondsLeft,
    deadline: status.deadline,
    lastError: status.phase === OperationPhase.Failed ? status.message : undefined,
    maxUnavailable: spec.maxUnavailable,
    maxSurge: spec.maxSurge,
    allowLastWorker: spec.allowLastWorker,
    orderBy: spec.orderBy,
    restart: spec.restart,
    selector: spec.selector,
    groups: spec.groups,
    overrides: spec.overrides,
    version: spec.version,
    group: spec.group,
    size: spec.size,
    storingSettings: ended || spec.settingsStored ? undefined : true,
    cancelRequested: spec.cancel,
    cancelReason: metadata.annotations?.[Annotation.cancelReason],
    requestedBy: metadata.annotations?.[Annotation.requestedBy],
  })
}

/**
 * Returns the nodes to show for an operation. Once it has ended, only failed and skipped nodes are shown, even if an
 * older operator version left others in the status as in progress.
 */
export function nodesOf(operation: NodeOperation): readonly OperationNode[] {
  const nodes = operation.status?.nodes ?? []
  return hasEnded(operation) ? nodes.filter(isUnfinished) : nodes
}

/**
 * Returns advice on what to do about a failed, frozen or cancelled operation. If a later operation has started, it points to the
 * cluster's status instead, because `--resume` would continue that later operation.
 */
function remedyView(
  operation: NodeOperation,
  cluster: ManagedCluster | undefined,
  { goBack, cutShort }: OperationView['recovery'] = {},
): string | undefined {
  const stored = remedySubjectOf(operation)
  const subject = goBack && stored.result ? { ...stored, result: { ...stored.result, formerSettings: goBack } } : stored
  const remedy = cutShort ? afterCancellation(subject) : remedyText(subject)
  const later = remedy === undefined || isRefused(operation) ? undefined : laterOperation(operation, cluster)
  if (later === undefined) return remedy
  return `see \`kobe node status ${operation.spec.clusterRef.name}\`, because ${later} has started since`
}

/**
 * Returns the name of an operation that has run on the cluster since this one ended, if any. A different UID is not
 * enough: the cluster's cache may lag and still show an earlier operation, so the times are compared too.
 */
function laterOperation({ metadata, status }: NodeOperation, cluster: ManagedCluster | undefined): string | undefined {
  const { operation: lock, lastOperation: last } = cluster?.status ?? {}
  const { name, uid } = lock ?? last ?? {}
  const at = lock?.startedAt ?? last?.finishedAt ?? ''
  return uid !== metadata.uid && status?.finishedAt !== undefined && at >= status.finishedAt ? name : undefined
}

function etaView(eta: string | undefined, now: number): Pick<OperationView, 'eta' | 'etaMs'> {
  const at = parseTimestamp(eta)
  return eta === undefined || at === undefined ? {} : { eta, etaMs: Math.max(0, at - now) }
}

const nodeView = ({
  name,
  group,
  step,
  since,
  message,
  summary,
  podsLeft,
  cause,
}: OperationNode): OperationView['nodes'][number] =>
  omitUndefined({
    name,
    group,
    step,
    since,
    waitingFor: message,
    summary,
    podsLeft,
    cause,
  })
