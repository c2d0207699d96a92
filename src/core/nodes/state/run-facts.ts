/** Computes the facts that all rules of a node operation share, once in each reconcile. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { parseDuration } from '../../../api/duration.ts'
import { parseTimestamp } from '../../../api/timestamp.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import type {
  Batch,
  BatchNode,
  ManagedClusterSpec,
  NodeGroup,
  NodeSelector,
  OperationLock,
} from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { labelsMatch } from '../../../base/label-selector.ts'
import { snapshotOf } from '../../placement/snapshot.ts'
import type { ClusterNode, NodeFacts, NodesObserved } from '../model.ts'
import type { Settings } from '../provider-facts.ts'
import { commandTimeMs } from './command.ts'
import { isFailedReplacement, replacementRecordOf, withGroupImage } from './ledger.ts'
import { launchedAtOf, outOfDate, type ReplacementTarget, replacementReasons } from './out-of-date.ts'
import { requirementsOf } from './overrides.ts'
import type { Problem } from './problem.ts'
import { type Profile, profileOf } from './profile.ts'
import { isSuspect } from './suspect.ts'
import { describeNodeTimeout, nodeTimeoutOf } from './timeouts.ts'
import { isBehind } from './version.ts'

export interface RunFacts {
  readonly observed: NodesObserved
  readonly now: number
  readonly spec: ManagedClusterSpec
  readonly lock: OperationLock
  readonly profile: Profile
  readonly requires: ReturnType<typeof requirementsOf>
  readonly groups: ReadonlyMap<string, NodeGroup>
  readonly byName: ReadonlyMap<string, ClusterNode>
  readonly byGroup: ReadonlyMap<string, readonly ClusterNode[]>
  /** The number of nodes of each type. */
  readonly counts: Readonly<Record<NodeGroup['type'], number>>
  /**
   * The number of workers that nobody else has cordoned. A worker that Kobe cordoned as probably broken counts if the
   * operation selects it, because it is repaired first.
   */
  readonly schedulableWorkers: number
  /** Whether etcd runs on machines of its own. */
  readonly externalEtcd: boolean
  readonly wanted: ReadonlyMap<string, Settings>
  readonly batch: Batch | undefined
  readonly entries: ReadonlyMap<string, BatchNode>
  /** The names of the nodes that this operation has skipped because their drain failed. */
  readonly skipped: ReadonlySet<string>
  /** The UIDs of the workloads that a dry run expects its earlier batches to have tried. It is absent until that run has a target. */
  readonly assumedTried?: ReadonlySet<string>
}

export function runFacts(observed: NodesObserved, lock: OperationLock, now: number): RunFacts {
  const { spec } = observed.cluster
  const counts = countByType(observed.members)
  return {
    observed,
    now,
    spec,
    lock,
    profile: profileOf(observed),
    requires: requirementsOf(observed),
    groups: new Map(spec.nodeGroups.map((group) => [group.name, group])),
    byName: new Map(observed.members.map((member) => [member.name, member])),
    byGroup: Map.groupBy(observed.members, ({ group }) => group),
    counts,
    schedulableWorkers: observed.members.filter(
      (one) => isSchedulableWorker(one) || (one.type === 'worker' && isSuspect(one) && isSelected(observed, one)),
    ).length,
    externalEtcd: counts.etcd > 0,
    wanted: new Map((lock.wanted ?? []).map(({ name, settings }) => [name, settings])),
    batch: lock.batch,
    entries: new Map((lock.batch?.nodes ?? []).map((entry) => [entry.name, entry])),
    skipped: new Set((lock.skipped ?? []).map(({ name }) => name)),
  }
}

export function countByType(members: readonly ClusterNode[]): RunFacts['counts'] {
  const counts = { control: 0, worker: 0, etcd: 0 }
  for (const { type } of members) counts[type] += 1
  return counts
}

/**
 * Returns true for a worker that nobody else has cordoned. Kobe's own cordons end with their batch, and a worker that
 * is down is expected back, so neither counts against it.
 */
export const isSchedulableWorker = ({ type, node }: ClusterNode): boolean =>
  type === 'worker' && node?.cordon !== 'foreign'

/**
 * Returns true if Kobe cordoned the node ahead of its batch, for `cordonAllOld` or for long jobs. A batch's own cordon
 * always comes with the boot ID annotation (`mark`).
 */
export const isCordonedInAdvance = ({ cordon, mark }: NodeFacts): boolean => cordon === 'ours' && mark === undefined

/**
 * Returns the settings that the node should have. They are fixed when the operation starts, so a group that is added
 * later has none until the next operation.
 */
export const wantedOf = (facts: RunFacts, member: ClusterNode): Settings => facts.wanted.get(member.group) ?? {}

/**
 * Returns the time before which a machine must have been created to count as outdated. It is capped at the operation's
 * start, because a later time would make the replacements outdated too.
 */
export function ageLimitOf({ observed, lock }: RunFacts): number | undefined {
  const { createdBefore } = observed.operation.spec
  return createdBefore === undefined ? undefined : Math.min(momentOf(createdBefore, 0), momentOf(lock.startedAt, 0))
}

export function replacementTarget(facts: RunFacts, member: ClusterNode): ReplacementTarget {
  return {
    settings: withGroupImage(facts.observed, member.group, wantedOf(facts, member)),
    version: facts.observed.operation.spec.version,
    createdBefore: ageLimitOf(facts),
  }
}

export function reasonsToUpdate(facts: RunFacts, member: ClusterNode): string[] {
  const { version } = facts.observed.operation.spec
  if (facts.profile.changesVersion) return replacementReasons(member, { settings: {}, version })
  return facts.profile.launchesMachines
    ? replacementReasons(member, replacementTarget(facts, member))
    : outOfDate(member.machine, wantedOf(facts, member))
}

/**
 * Returns true if this is the Node of a machine that somebody else has terminated. Kobe's rotation label shows that the
 * provider once listed the machine.
 */
export const isOrphan = ({ machine, node }: ClusterNode): boolean =>
  machine === undefined && node?.ready === false && node.labels?.[Label.rotation] !== undefined

export const differs = (facts: RunFacts, member: ClusterNode): boolean =>
  facts.profile.changesVersion
    ? isBehind(member, facts.observed.operation.spec.version ?? '')
    : reasonsToUpdate(facts, member).length > 0

export const hasMachine = ({ machine }: ClusterNode): boolean => machine !== undefined

export const isRunning = ({ machine }: ClusterNode): boolean => machine?.state === 'Running'

export const isStopped = ({ machine }: ClusterNode): boolean => machine?.state === 'Stopped'

/** Returns false for the machines of an external etcd, which have no Node. */
export const hasNode = ({ type }: ClusterNode): boolean => type !== 'etcd'

/** Returns true if the machine runs and its Node is Ready. A cordoned node counts, because it still serves the pods that it has. */
export const isServing = (member: ClusterNode): boolean =>
  isRunning(member) && (!hasNode(member) || (member.node?.ready ?? false))

/** Returns true if the operation's groups and selector include this node. */
export function isSelected(observed: NodesObserved, member: ClusterNode): boolean {
  const { selector } = observed.operation.spec
  return coversGroup(observed, member.group) && (selector === undefined || fits(selector, member))
}

/**
 * Returns true if the operation's `groups` include this group, by name or by type. An entry that is both a group's name
 * and a type means the group, as it does for settings.
 */
export function coversGroup({ operation, cluster }: NodesObserved, group: string): boolean {
  const { groups } = operation.spec
  if (groups === undefined || groups.includes(group)) return true
  const { nodeGroups } = cluster.spec
  const type = nodeGroups.find(({ name }) => name === group)?.type ?? ''
  return groups.includes(type) && !nodeGroups.some(({ name }) => name === type)
}

export function fits({ names, zones, matchLabels }: NodeSelector, member: Omit<ClusterNode, 'group'>): boolean {
  if (names !== undefined && !names.includes(member.name) && !names.includes(member.machine?.name ?? '')) return false
  if (zones !== undefined && !zones.includes(member.zone ?? '')) return false
  return labelsMatch(matchLabels, member.node?.labels)
}

/**
 * Returns true if a replacement machine has failed to go into service. In a scaling group, a new machine may be an
 * autoscaler's, so one with the wanted settings is first given `nodeTimeout` to join.
 */
export function hasFailedToJoin(facts: RunFacts, member: ClusterNode): boolean {
  if (!isFailedReplacement(facts.observed, member)) return false
  if (replacementRecordOf(facts.observed, member) !== undefined || member.machine?.state === 'Error') return true
  return differs(facts, member) || facts.now >= (launchedAtOf(member) ?? 0) + nodeTimeoutMs(facts)
}

const NODE_TIMEOUT_MS = 1_800_000

export const nodeTimeoutMs = ({ spec }: Pick<RunFacts, 'spec'>): number =>
  parseDuration(nodeTimeoutOf(spec)) ?? NODE_TIMEOUT_MS

export const momentOf = (text: string | undefined, otherwise: number): number => parseTimestamp(text) ?? otherwise

/** Returns the time at which `nodeTimeout` has passed since a stored timestamp. */
export const nodeDeadline = (facts: Pick<RunFacts, 'spec' | 'now'>, since: string | undefined): number =>
  momentOf(since, facts.now) + nodeTimeoutMs(facts)

/** The longest time that a node's DaemonSet pods get to stop before its machine is ended. */
export const MAX_DAEMON_STOP_MS = 120_000

/** Returns how long the node's DaemonSet pods have taken to stop. */
function daemonStopMs({ stoppingDaemons, terminateRequestedAt, stopRequestedAt }: BatchNode, now: number): number {
  const end = momentOf(terminateRequestedAt ?? stopRequestedAt, now)
  return Math.min(MAX_DAEMON_STOP_MS, end - momentOf(stoppingDaemons?.since, end))
}

/** How long a drain waits for an autoscaler, if its pods could wait for their own node instead. */
export const AUTOSCALER_PATIENCE_MS = 300_000

export const autoscalerWaitMs = ({ batch, now }: RunFacts): number =>
  Math.min(AUTOSCALER_PATIENCE_MS, now - momentOf(batch?.awaitsNodeSince, now))

/** Returns when the node's turn began. Without a node, it returns when its batch began. */
export const turnStart = ({ batch, entries, now }: RunFacts, node = ''): number =>
  momentOf(entries.get(node)?.startedAt ?? batch?.startedAt, now)

const isOfStart = ({ startedAt }: BatchNode): boolean => startedAt === undefined

/**
 * Returns when the node's turn times out: `nodeTimeout` after its start, plus the time for commands, soaks, an autoscaler
 * and DaemonSet pods that stop. The operation's own `drainTimeout` is added too once the drain can begin, because a long
 * one could otherwise never expire. Without a node, it returns the deadline of the oldest node in progress.
 */
export function deadlineOf(facts: RunFacts, node = facts.batch?.nodes.find(isOfStart)?.name): number {
  const { surge, drainStartedAt, soakSeconds = 0 } = facts.batch ?? {}
  const start = turnStart(facts, node)
  const entry = facts.entries.get(node ?? '')
  const drainTimeout =
    surge && (entry?.suppliedAt ?? drainStartedAt) === undefined
      ? undefined
      : facts.observed.operation.spec.drainTimeout
  const commandMs = facts.profile.excusesCommandTime ? commandTimeMs(facts.observed, start, facts.now) : 0
  // A trial that stays undecided is given up after `nodeTimeout`, and the batch then still needs time to finish.
  const trialMs = Math.min(facts.now - momentOf(facts.lock.trialSince, facts.now), nodeTimeoutMs(facts))
  const daemonsMs = Math.max(0, ...(facts.batch?.nodes ?? []).map((entry) => daemonStopMs(entry, facts.now)))
  return (
    start +
    nodeTimeoutMs(facts) +
    commandMs +
    daemonsMs +
    trialMs +
    autoscalerWaitMs(facts) +
    (soakSeconds + (entry?.soakSeconds ?? 0)) * 1000 +
    (parseDuration(drainTimeout ?? '') ?? 0)
  )
}

/**
 * How long the provider may be down before Kobe relies on the Nodes alone. It is longer than Kubernetes takes to mark
 * an unreachable node NotReady, which is 50 seconds by default.
 */
export const PROVIDER_PATIENCE_MS = 120_000

/** Returns true if the provider has been down for so long that the Nodes alone show which machines are up. */
export const isProviderLost = ({ observed }: RunFacts): boolean =>
  (observed.providerDownMs ?? 0) >= PROVIDER_PATIENCE_MS

export const notDoneInTime = (
  { spec }: RunFacts,
  what: string,
  reason: NodeReason = NodeReason.NodeTimeout,
): Problem => ({
  reason,
  message: `not done within ${describeNodeTimeout(spec)}: ${what}`,
})

/**
 * Returns when the drain's timeout starts, which is after the last hook or image pull has ended. If those counted as
 * drain time, a forced drain would delete pods that it never tried to evict.
 */
export function drainStart(facts: RunFacts, node?: string): number {
  const { batch, now, observed } = facts
  const hooksEnded = [...(observed.hookJobs?.values() ?? [])].map(({ endedAt = 0 }) => Math.min(endedAt, now))
  const restarts = [batch?.drainStartedAt, facts.entries.get(node ?? '')?.suppliedAt].map((at) => momentOf(at, 0))
  return Math.max(turnStart(facts, node), ...restarts, ...hooksEnded)
}

/** Returns true if the operation's drains delete the remaining pods at their deadline. */
export const isForced = ({ spec, observed }: RunFacts): boolean =>
  spec.drain.onTimeout === 'Force' || observed.operation.spec.drainTimeout !== undefined

export const podsOn = ({ observed: { scheduling } }: RunFacts, node: string): TrimmedPod[] =>
  (scheduling && snapshotOf(scheduling).host(node))?.residents.map(({ pod }) => pod) ?? []
