/** Executes the actions that change a Node. */
import { NODES } from '../../api/builtin/node.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { assertNever } from '../../base/assert-never.ts'
import { renderGuards } from '../../core/nodes/neighbours/guards.ts'
import type { NodeAction, NodeWrite } from '../../core/nodes/state/action.ts'
import { objectKey } from '../../kube/object-key.ts'
import { cordonAnnotation, markAnnotation } from './node-mark.ts'
import type { ClusterSession } from './sessions.ts'
import { trimNode } from './trim.ts'

interface NodeChange {
  readonly labels?: Readonly<Record<string, string | null>>
  readonly annotations?: Readonly<Record<string, string | null>>
  readonly spec?: object
}

/** The merge patch of an action. */
export function changeOf(cluster: ManagedCluster, action: NodeWrite, now: number): NodeChange {
  switch (action.kind) {
    case 'GuardNode':
      return renderGuards(action, now)
    case 'CordonNode': {
      const { labels, annotations } = renderGuards(action, now)
      const spec = { unschedulable: true }
      return { labels, annotations: { ...annotations, [cordonAnnotation(cluster)]: OPERATOR_NAME }, spec }
    }
    case 'ReleaseNode':
      return released(cluster, action, now)
    case 'SuspectNode':
      return {
        Cordon: { annotations: { [Annotation.suspectedBy]: objectKey(cluster) }, spec: { unschedulable: true } },
        Uncordon: { annotations: { [Annotation.suspectedBy]: null }, spec: { unschedulable: null } },
        Forget: { annotations: { [Annotation.suspectedBy]: null } },
        Repeat: { annotations: { [Annotation.restartId]: null } },
      }[action.change]
    case 'LabelNode':
      return { labels: action.rotation ? { [Label.rotation]: action.rotation } : {}, spec: { taints: action.taints } }
    case 'CarryOver':
      return { labels: action.labels, spec: { taints: action.taints } }
    default:
      return assertNever(action)
  }
}

function released(
  cluster: ManagedCluster,
  action: Extract<NodeAction, { kind: 'ReleaseNode' }>,
  now: number,
): NodeChange {
  const { uncordon, restartId, sameBoot } = action
  const { labels, annotations } = renderGuards(action, now)
  const ours = { [markAnnotation(cluster)]: null, [Annotation.rolloutOwner]: null, [cordonAnnotation(cluster)]: null }
  const restarted =
    restartId === undefined
      ? {}
      : { [Annotation.restartId]: restartId, ...(!sameBoot && { [Annotation.restartRequired]: null }) }
  return {
    labels,
    annotations: { ...annotations, ...ours, ...restarted },
    ...(uncordon && { spec: { unschedulable: null } }),
  }
}

/** On a conflict the next reconcile plans again. */
export async function patchNode(
  { client, nodes }: ClusterSession,
  { node, uid, resourceVersion }: Pick<NodeWrite, 'node' | 'uid' | 'resourceVersion'>,
  { spec, ...metadata }: NodeChange,
): Promise<void> {
  const body = { metadata: { uid, resourceVersion, ...metadata }, ...(spec === undefined ? {} : { spec }) }
  nodes.record(trimNode(await client.patch(NODES, { name: node }, { type: 'merge', body })))
}
