/** A NodeOperation on the wire. */
import { parseTimestamp } from '../../api/timestamp.ts'
import { ConditionType } from '../../api/v1alpha1/conditions.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { NodeOperation, OperationNode } from '../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../api/v1alpha1/node-phases.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { withoutForecast } from '../../core/nodes/gaps/report-gaps.ts'
import { isUnfinished } from '../../core/nodes/run/operation-status.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import type { OperationView } from './operation-schema.ts'

/** `now` is epoch milliseconds. */
export function operationView(operation: NodeOperation, now: number): OperationView {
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
    state: status.state,
    reason: reasonOf(operation),
    message: status.message,
    hold: status.hold,
    gaps: status.gaps && withoutForecast(status.gaps),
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

/** The reason of the Ready condition. */
export function reasonOf({ status }: NodeOperation): string | undefined {
  return status?.conditions?.find(({ type }) => type === ConditionType.Ready)?.reason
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
