/**
 * Finds what a run has left undecided about its change. An abort and a new start of a schedule discard the run's
 * record, and must not discard a finding with it.
 */

import type { WatchedNode } from '../../../api/v1alpha1/proof-status.ts'
import type { NodeFacts } from '../../nodes/model.ts'
import { newBarriersOf } from '../../nodes/state/in-service.ts'
import { lostResources } from '../../nodes/state/offer.ts'
import { isFinished, isProven, type RunRecord, unprovenNodes, wayOfRun } from '../record/record.ts'

export const watchedBy = ({ cluster }: RunRecord): readonly WatchedNode[] =>
  cluster?.operation?.watched ?? cluster?.unverifiedNodes ?? []

/** Whether the node has a new taint, or offers less than before, since a command of `kobe node maintain` that is not verified. */
export function isClosedByRun(record: RunRecord, node: NodeFacts): boolean {
  const { overrides = {} } = record.options
  const command = record.commands.get(node.name)
  if (wayOfRun(record.options) !== 'Maintain' || overrides.allowPendingPods || !node.ready || !command) return false
  const before = watchedBy(record).find(
    ({ name, verified }) => name === node.name && !(verified && isProven(record, command)),
  )
  if (before === undefined) return false
  return (
    newBarriersOf(before.taints, node, overrides).length + lostResources(before.offer, node.offer, overrides).length > 0
  )
}

/** Whether a killed run saw pods or DaemonSets fail on changed nodes, and had not found the cause yet. */
export const hasOpenFailures = ({ cluster }: RunRecord): boolean =>
  (cluster?.operation?.failingSince ?? cluster?.operation?.failingDaemons) !== undefined

/**
 * Returns the changed nodes on which the run has seen a DaemonSet fail, or the moved pods that were to prove its change.
 * After a proof, failing pods say little about their nodes.
 */
export function accusedNodes(record: RunRecord): string[] {
  const { options, commands, cluster: { operation, damage = [] } = {} } = record
  if (wayOfRun(options) !== 'Maintain') return []
  const failingOn = damage.flatMap((one) => one.failingOn ?? [])
  const ofPods = unprovenNodes(record).filter((name) => operation?.failingSince || failingOn.includes(name))
  const ofDaemons = damage.flatMap(({ nodes = [] }) => nodes).filter((name) => isFinished(commands.get(name)))
  return [...new Set([...ofPods, ...ofDaemons, ...(operation?.failingDaemons ?? []).map(({ name }) => name)])]
}
