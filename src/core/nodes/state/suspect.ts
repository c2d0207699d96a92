/**
 * Tracks suspect nodes, which are nodes that a change has probably broken. A suspect node normally stays cordoned until
 * it is changed again, or uncordoned by hand.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { MAX_TAINTS } from '../../../api/v1alpha1/proof-status.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { parseJson } from '../../../base/parse-json.ts'
import type { BeforeChange, ClusterNode, NodeFacts } from '../model.ts'
import { type NodeAction, nodeFence } from './action.ts'
import { barrierIdsOf } from './in-service.ts'
import { bounded } from './stored-lists.ts'

type SuspectNode = Extract<NodeAction, { kind: 'SuspectNode' }>

export const isSuspect = ({ node }: ClusterNode): boolean => node?.suspect === 'Cordoned'

export const suspectNode = (node: NodeFacts, change: SuspectNode['change']): SuspectNode => ({
  kind: 'SuspectNode',
  ...nodeFence(node),
  change,
})

/** Returns the write that cordons a node as suspect, and stores on it what the operation knows of its earlier state. */
export function cordonAsSuspect(
  { watched, daemons, suspicion }: Pick<OperationLock, 'watched' | 'daemons' | 'suspicion'>,
  node: NodeFacts,
): SuspectNode {
  const own = watched?.find(({ name }) => name === node.name)
  // A new node is compared with the last one that was replaced.
  const ofDaemons = daemons?.nodes.find(({ name }) => name === node.name) ?? daemons?.nodes.at(-1)
  const beforeChange = omitUndefined<BeforeChange>({
    taints: own ? own.taints : bounded(barrierIdsOf(node), MAX_TAINTS),
    offer: own?.offer,
    unreadyDaemons: ofDaemons?.unready,
    failedControllers: bounded(suspicion?.controllers ?? []),
  })
  return { ...suspectNode(node, 'Cordon'), beforeChange }
}

const isNames = (list: unknown = []): boolean => Array.isArray(list) && list.every((one) => typeof one === 'string')

/** Reads what `cordonAsSuspect` has stored. Anybody may have edited the annotation, so one of another shape is ignored. */
export function beforeChangeOf({ metadata }: Node): BeforeChange | undefined {
  const stored = parseJson(metadata.annotations?.[Annotation.beforeChange] ?? '') as BeforeChange | null | undefined
  if (!stored) return undefined
  const { taints, offer, unreadyDaemons, failedControllers } = stored
  const isOffer =
    offer === undefined ||
    (offer?.resources instanceof Object &&
      isNames([offer.size, ...Object.values(offer.resources), ...Object.values(offer.devices ?? {})]) &&
      isNames(offer.requested))
  return isOffer && [taints, unreadyDaemons, failedControllers].every((list) => isNames(list)) ? stored : undefined
}

/**
 * Returns the actions that remove the suspect annotation from nodes that were uncordoned by hand. If it stayed, Kobe
 * would mistake the next cordon that somebody sets for its own.
 */
export const forgetUncordoned = (members: readonly ClusterNode[]): SuspectNode[] =>
  members.flatMap(({ node }) => (node?.suspect === 'UncordonedByHand' ? suspectNode(node, 'Forget') : []))

/** Returns the nodes that this operation has found to be the cause of a failure, whether they are cordoned or not. */
export const blamedNodes = ({ suspicion }: OperationLock): readonly string[] =>
  suspicion?.culprit === 'Nodes' ? suspicion.nodes : []

/**
 * Returns whether the ManagedCluster with the key `owner` has marked the Node as probably broken, and whether it is
 * still cordoned. For any other ManagedCluster, that cordon counts as somebody else's.
 */
export function suspicionOf({ metadata, spec }: Node, owner: string): NodeFacts['suspect'] {
  if (metadata.annotations?.[Annotation.suspectedBy] !== owner) return undefined
  return spec?.unschedulable ? 'Cordoned' : 'UncordonedByHand'
}
