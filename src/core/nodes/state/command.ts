/** Gives the planner its view of `kobe node maintain`, in which a user's command takes the place of a node's restart. */
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import type { ClusterFacts, ClusterNode } from '../model.ts'
import { isBeingRemoved } from './in-service.ts'
import { named, type Problem } from './problem.ts'

/**
 * The provider type of `kobe node maintain`. It exists only inside that CLI process: the CRD does not allow it, and no
 * operator has such a provider.
 */
export const COMMAND_PROVIDER: string = 'command'

/**
 * The ManagedCluster that every run of `kobe node maintain` uses. The run writes this name in its owner annotations on
 * Nodes, so operators show it when they refuse to start.
 */
export const MAINTAINED_CLUSTER = { namespace: 'default', name: 'kobe-node-maintain' } as const
export const MAINTENANCE_OWNER = `${MAINTAINED_CLUSTER.namespace}/${MAINTAINED_CLUSTER.name}`

export const runsCommands = ({ spec }: Pick<ManagedCluster, 'spec'>): boolean => spec.provider.type === COMMAND_PROVIDER

export const isNotChosen = ({ machine }: ClusterNode): boolean => machine?.command?.stage === 'NotChosen'

export const lendsPod = ({ machine }: ClusterNode) => machine?.command?.lendsPod

/** Returns true if the node is selected for the run, and its command has not started yet. */
export const isDue = ({ machine }: ClusterNode): boolean => machine?.command?.stage === 'Due'

export const isMaintenanceOwner = ({ cluster }: { readonly cluster: string }): boolean => cluster === MAINTENANCE_OWNER

const commandSpans = memoize((members: readonly ClusterNode[]) =>
  members.flatMap(({ machine }) => machine?.command?.span ?? []).sort((a, b) => a.from - b.from),
)

/** Returns how much of the time between `since` and `now` the user's commands were running. Time in which several overlap counts once. */
export function commandTimeMs({ members }: ClusterFacts, since: number, now: number): number {
  let total = 0
  let counted = since
  for (const { from, to = now } of commandSpans(members)) {
    const end = Math.min(to, now)
    total += Math.max(0, end - Math.max(from, counted))
    counted = Math.max(counted, end)
  }
  return total
}

const hasRebootedLate = ({ machine, node }: ClusterNode): boolean =>
  (machine?.command?.finalBootId ?? node?.bootId) !== node?.bootId

/** Returns the finished nodes that are down, or have rebooted although the user has announced no reboots. */
export const fallenNodes = ({ members }: ClusterFacts): ClusterNode[] =>
  members.filter(
    (member) =>
      member.machine?.command?.stage === 'Done' &&
      member.node !== undefined &&
      !isBeingRemoved(member.node) &&
      (!member.node.ready || hasRebootedLate(member)),
  )

/**
 * Says what has happened to these fallen nodes. Without a new boot ID, a late reboot cannot be told from a loss of power
 * or of the network.
 */
export function describeFall(fallen: readonly ClusterNode[]): Problem {
  const rebooted = fallen.filter(hasRebootedLate).map(({ name }) => name)
  const message = `${named(fallen)} became unreachable after being uncordoned, without reporting a new boot ID`
  return rebooted.length > 0 ? lateRebootOf(rebooted) : { reason: NodeReason.NodeUnreachable, message }
}

/**
 * Returns a problem if a node has gone down after it was uncordoned. A command that causes that would do so on every
 * other node too. With `--reboots`, the node is waited for instead, as any other node that is down.
 */
export function lateOutage(facts: ClusterFacts): Problem | undefined {
  const fallen = fallenNodes(facts).filter(({ machine }) => machine?.command?.finalBootId !== undefined)
  return fallen.length === 0 ? undefined : describeFall(fallen)
}

export function lateRebootOf(nodes: readonly string[]): Problem {
  const message = `${named(nodes)} went down after being uncordoned; if the command reboots nodes, add --reboots, or raise --settle-time if it reboots only some`
  return { reason: NodeReason.LateReboot, message }
}

function strayReboot({ members }: ClusterFacts): Problem | undefined {
  const rebooted = members.filter(({ machine }) => machine?.command?.hasStrayReboot)
  if (rebooted.length === 0) return undefined
  const message = `${named(rebooted)} rebooted without being drained: check that the command reaches only the node that it is run for`
  return { reason: NodeReason.StrayReboot, message }
}

export const unplannedOutage = (facts: ClusterFacts): Problem | undefined => lateOutage(facts) ?? strayReboot(facts)

/** Returns true if the user has asked to run the command for this node again, and it has not started yet. */
export const isRetried = ({ machine }: ClusterNode): boolean => machine?.command?.isRetried === true

/** Returns true if the node was in progress when the run stopped, so that the resumed run begins with it. */
export const isResumed = ({ machine }: ClusterNode): boolean => machine?.command?.isResumed === true

/** Returns true if the node has had its command before the run was resumed, or is only assumed to have had it. */
export const isOfEarlierPart = (member: ClusterNode | undefined): boolean =>
  member?.machine?.command?.earlier !== undefined

export const isLeftUnproven = (member: ClusterNode | undefined): boolean =>
  member?.machine?.command?.earlier === 'Unproven'
