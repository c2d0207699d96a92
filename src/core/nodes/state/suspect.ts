/**
 * Tracks suspect nodes, which are nodes that a change has probably broken. A suspect node normally stays cordoned until
 * it is changed again, or uncordoned by hand.
 */

import type { Node } from '../../../api/builtin/node.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { OperationLock } from '../../../api/v1alpha1/managed-cluster-status.ts'
import type { ClusterNode, NodeFacts } from '../model.ts'
import type { NodeAction } from './action.ts'
import { nodeFence } from './action.ts'

type SuspectNode = Extract<NodeAction, { kind: 'SuspectNode' }>

export const isSuspect = ({ node }: ClusterNode): boolean => node?.suspect === 'Cordoned'

export const suspectNode = (node: NodeFacts, change: SuspectNode['change']): SuspectNode => ({
  kind: 'SuspectNode',
  ...nodeFence(node),
  change,
})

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
