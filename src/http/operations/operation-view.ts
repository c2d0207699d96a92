/** A NodeOperation on the wire. */
import { remedyText } from '../../api/remedy.ts'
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

/** `now` is epoch milliseconds. Without `cluster`, the operation is taken to be the latest of its cluster. */
export function operationView(operation: NodeOperation, now: number, cluster?: ManagedCluster): OperationView {
  const { metadata, spec, status = {} } = operation
  const ended = hasEnded(operation)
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
    remedy: remedyView(operation, cluster),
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
    lastError: status.phase === OperationPhase.Failed ? status.message : undefined,
    maxUnavailable: spec.maxUnavailable,
    allowLastWorker: spec.allowLastWorker,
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

/** An ended operation works on no node, whatever step an older operator stored last. */
export function nodesOf(operation: NodeOperation): readonly OperationNode[] {
  const nodes = operation.status?.nodes ?? []
  return hasEnded(operation) ? nodes.filter(isUnfinished) : nodes
}

/** `--resume` continues the cluster's last operation, so it must not be advised for an earlier one. */
function remedyView(operation: NodeOperation, cluster: ManagedCluster | undefined): string | undefined {
  const remedy = remedyText(remedySubjectOf(operation))
  const later = remedy === undefined || isRefused(operation) ? undefined : laterOperation(operation, cluster)
  if (later === undefined) return remedy
  return `see \`kobe node status ${operation.spec.clusterRef.name}\`, because ${later} has started since`
}

/** The times are compared too, because the cache of clusters may lag behind that of operations. */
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
