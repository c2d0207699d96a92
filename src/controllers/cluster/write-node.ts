/** Executes the actions that change a Node. */

import { NODES, type Taint } from '../../api/builtin/node.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { assertNever } from '../../base/assert-never.ts'
import { renderGuards } from '../../core/nodes/neighbours/guards.ts'
import type { NodeAction, NodeWrite } from '../../core/nodes/state/action.ts'
import { DEFAULT_FIELD_MANAGER } from '../../kube/client/request-path.ts'
import { isKubeError, type KubeError } from '../../kube/errors.ts'
import type { Marks } from './node-mark.ts'
import type { ClusterSession } from './sessions.ts'
import { trimNode } from './trim.ts'

export interface NodeChange {
  readonly labels?: Readonly<Record<string, string | null>>
  readonly annotations?: Readonly<Record<string, string | null>>
  readonly spec?: { readonly unschedulable?: true | null; readonly taints?: readonly Taint[] }
}

/** Returns the labels, annotations and spec fields that an action writes to a Node, as the content of a merge patch. */
export function changeOf(marks: Marks, action: NodeWrite, now: number): NodeChange {
  switch (action.kind) {
    case 'GuardNode':
      return renderGuards(action, now)
    case 'CordonNode': {
      const { labels, annotations } = renderGuards(action, now)
      const spec = { unschedulable: true } as const
      return { labels, annotations: { ...annotations, [marks.cordon]: OPERATOR_NAME }, spec }
    }
    case 'ReleaseNode':
      return released(marks, action, now)
    case 'SuspectNode':
      return suspected(marks, action)
    case 'LabelNode':
      return { labels: action.rotation ? { [Label.rotation]: action.rotation } : {}, spec: { taints: action.taints } }
    case 'CarryOver':
      return { labels: action.labels, spec: { taints: action.taints } }
    default:
      return assertNever(action)
  }
}

function suspected(marks: Marks, { change, beforeChange }: Extract<NodeAction, { kind: 'SuspectNode' }>): NodeChange {
  const suspicion = {
    [Annotation.suspectedBy]: marks.owner,
    [Annotation.beforeChange]: beforeChange === undefined ? null : JSON.stringify(beforeChange),
  }
  const cleared = { [Annotation.suspectedBy]: null, [Annotation.beforeChange]: null }
  const changes: Record<typeof change, NodeChange> = {
    Cordon: { annotations: suspicion, spec: { unschedulable: true } },
    Uncordon: { annotations: cleared, spec: { unschedulable: null } },
    Forget: { annotations: cleared },
    Close: { spec: { unschedulable: true } },
    Repeat: { annotations: { [Annotation.restartId]: null } },
  }
  return changes[change]
}

function released(marks: Marks, action: Extract<NodeAction, { kind: 'ReleaseNode' }>, now: number): NodeChange {
  const { uncordon, restartId, sameBoot, keepMark, keepOwner } = action
  const { labels, annotations } = renderGuards(action, now)
  const mark = keepMark === undefined ? { [marks.mark]: null, [marks.cordon]: null } : { [marks.mark]: keepMark }
  const restarted =
    restartId === undefined
      ? {}
      : { [Annotation.restartId]: restartId, ...(!sameBoot && { [Annotation.restartRequired]: null }) }
  return {
    labels,
    annotations: { ...annotations, ...mark, ...(!keepOwner && { [Annotation.rolloutOwner]: null }), ...restarted },
    ...(uncordon && { spec: { unschedulable: null } }),
  }
}

/**
 * Reports whether RBAC or admission has rejected a write. Admission policies answer with 422 by default and webhooks
 * with 400, and either may choose 403.
 */
export const isRefusal = (error: unknown): error is KubeError =>
  isKubeError(error, 'Forbidden', 'Invalid', 'BadRequest')

interface FieldManager {
  readonly manager?: string
  readonly fieldsV1?: { readonly 'f:spec'?: { readonly 'f:unschedulable'?: object } }
}

/**
 * Reports whether somebody else has set the node's present cordon. If a person uncordons a node and cordons it again,
 * Kobe's annotation stays, and only the manager of the field shows the difference. The caches drop that information.
 */
async function hasForeignCordon(client: ClusterSession['client'], node: string): Promise<boolean> {
  // The documented roles may list Nodes, but not get them.
  const { items } = await client.list(NODES, { fieldSelector: `metadata.name=${node}` })
  const managers = (items[0]?.metadata.managedFields ?? []) as readonly FieldManager[]
  return managers.some(
    ({ manager, fieldsV1 }) => manager !== DEFAULT_FIELD_MANAGER && fieldsV1?.['f:spec']?.['f:unschedulable'],
  )
}

/**
 * Patches a Node and updates the cache. It throws a Conflict if the Node has changed since it was observed, and the
 * next reconcile then plans again. An uncordon leaves somebody else's cordon in place, and makes its other changes.
 */
export async function patchNode(
  { client, nodes }: Pick<ClusterSession, 'client'> & Partial<ClusterSession>,
  { node, uid, resourceVersion }: Pick<NodeWrite, 'node' | 'uid' | 'resourceVersion'>,
  { spec, ...metadata }: NodeChange,
): Promise<void> {
  const keepsCordon = spec?.unschedulable === null && (await hasForeignCordon(client, node))
  const body = {
    metadata: { uid, resourceVersion, ...metadata },
    ...(spec && { spec: keepsCordon ? { ...spec, unschedulable: true } : spec }),
  }
  const stored = await client.patch(NODES, { name: node }, { type: 'merge', body })
  nodes?.record(trimNode(stored))
}
