/**
 * Ranks the workers of an operation. Workers whose drain is known to be blocked go last, so that they do not hold up
 * the others. Workers whose restart or replacement may repair a workload go first.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf } from '../../../api/resource.ts'
import { memoize } from '../../../base/memoize.ts'
import { budgetFailure, budgetName, budgetState } from '../../drain/budgets.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { belongsToNode, hasEmptyDir, podName, podsByController } from '../../drain/pod.ts'
import { type Finding, type PreviewInput, previewDrain } from '../../drain/preview.ts'
import { podsByService } from '../../drain/services.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { irreplaceableMembers, whyHeld } from '../availability/blocking-pods.ts'
import { cordonAdvice, isAwaitedBudget } from '../availability/closed-budgets.ts'
import { doomedDaemons } from '../availability/daemons.ts'
import { unsettledPods } from '../availability/evicted-pods.ts'
import { hasMembers, isPrimary } from '../availability/members.ts'
import { isUnready, lacksNode } from '../availability/pod-health.ts'
import { majorityOf } from '../availability/pod-sets.ts'
import { isDamaged } from '../availability/records/damage.ts'
import { lastingRefusal } from '../availability/refusals/refusals.ts'
import { foreseenDaemonsProblem } from '../availability/served-daemons.ts'
import { optsIn, startsFirst } from '../availability/start-first.ts'
import { podWebhooks } from '../availability/webhooks.ts'
import { workloadHealth } from '../availability/workload-health.ts'
import { allWorkloads, budgetsCovering, nodeNameOf, workloadOfPod } from '../availability/workloads.ts'
import { drainPolicyOf } from '../limits/drain-policy.ts'
import { crowdedOut, roomProblem } from '../limits/room.ts'
import { labelsAtRisk } from '../limits/successor-labels.ts'
import { isWork } from '../limits/work.ts'
import type { ClusterNode } from '../model.ts'
import { isResumed, isRetried } from '../state/command.ts'
import { nodesWithRoomMade } from '../state/make-room.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import { isForced, podsOn, type RunFacts } from '../state/run-facts.ts'
import { byLabel } from './user-order.ts'

/**
 * The maximum number of nodes that are postponed because their pods fit nowhere else. Each such search is costly, as it
 * checks every node.
 */
const MAX_WITHOUT_ROOM = 50

interface Findings {
  drains?: readonly Finding[]
  /** The nodes that run an unready member of a workload that needs a majority, such as a database. */
  mending?: ReadonlySet<string>
  /** The nodes that run a pod that would not be recreated after an eviction. */
  refused?: ReadonlySet<string>
  /** The primary pods of databases, by node name. */
  primaries?: ReadonlyMap<string, readonly TrimmedPod[]>
  /**
   * The `Turn` of each node whose pods would fit nowhere else, or might lose the free room on other nodes to pods that
   * are already Pending.
   */
  readonly withoutRoom: Map<string, number>
}

const cachedFindings = memoize((_observation: object): Findings => ({ withoutRoom: new Map() }))

/** Returns the findings that are cached for this observation of the cluster. A dry run asks for them again for each of its batches. */
const findingsOf = ({ observed }: RunFacts): Findings => cachedFindings(observed.scheduling ?? observed)

const NO_FINDINGS: readonly Finding[] = []

/** Returns the findings that will or may make the drain of a node fail. */
function drainFindings(facts: RunFacts): readonly Finding[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined || isForced(facts)) return NO_FINDINGS
  const findings = findingsOf(facts)
  findings.drains ??= [...heldFindings(facts), ...refusedEvictions(facts, scheduling)]
  return findings.drains
}

/** Returns, by node name, why the node's drain would fail unless a PodDisruptionBudget is relaxed meanwhile. */
export const undrainableNodes = (facts: RunFacts): ReadonlyMap<string, string> =>
  new Map(drainFindings(facts).flatMap(({ node, blocks, message }) => (blocks ? [[node, message]] : [])))

/** Returns `namespace/name` of each pod on which the node's drain is likely to fail. */
export const blockedPods = (facts: RunFacts, name: string): string[] =>
  drainFindings(facts).flatMap(({ node, kind, blocks, pods }) =>
    node === name && (blocks || kind === 'ZeroBudget') ? pods : [],
  )

/** Returns what the preview of a drain has to know from the operation. */
export const previewRules = (facts: RunFacts): Pick<PreviewInput, 'startsFirst' | 'cordonAdvice'> => ({
  startsFirst: (pod) => startsFirst(facts, pod),
  cordonAdvice: (budget) => cordonAdvice(facts, budget),
})

function refusedEvictions(facts: RunFacts, { pods: all, budgets }: SchedulingFacts): Finding[] {
  const policy = drainPolicyOf(facts.observed)
  // The drain preview is costly, so it runs only for pods without a controller and for controllers that have a suspect
  // pod. One pod is a sample for a whole ReplicaSet, because its replicas are alike. Pods of a StatefulSet or database
  // may differ in their roles, so all of those are checked.
  const isSuspect = (pod: TrimmedPod): boolean => {
    const covering = budgetsCovering(facts, pod)
    const losesData = !policy.deleteEmptyDirData && hasEmptyDir(pod)
    const isClosed = covering.some((one) => budgetFailure(one) ?? ['never', 'closed'].includes(budgetState(one)))
    return !belongsToNode(pod) && (losesData || covering.length > 1 || isClosed)
  }
  const samples = (own: readonly TrimmedPod[]): readonly TrimmedPod[] =>
    own[0] && (belongsToNode(own[0]) || controllerOf(own[0])?.kind === 'ReplicaSet') ? [own[0]] : own
  const pods = [...podsByController(all)].flatMap(([uid, own]) => (!uid || samples(own).some(isSuspect) ? own : []))
  const nodes = [...new Set(pods.map(nodeNameOf))]
  const input = { nodes, pods, budgets, policy, daemonSets: undefined }
  const previews = previewDrain({ ...input, ...previewRules(facts) }, facts.now)
  // A closed budget counts only if one of its pods really is unscheduled or unready, because the budget's status lags
  // behind a pod that has just become Ready.
  const isShort = (name: string): boolean =>
    pods.some(
      (pod) =>
        (lacksNode(pod) || isUnready(pod, facts.now)) &&
        budgetsCovering(facts, pod).some((one) => budgetName(one) === name),
    )
  const mayBlock = ({ kind, budgets: names }: Finding): boolean =>
    kind === 'ZeroBudget' || (kind === 'ClosedBudget' && names.some(isShort))
  return previews
    .flatMap(({ findings }) => findings.filter((one) => one.blocks || mayBlock(one)))
    .map((one) =>
      one.kind === 'ZeroBudget' && one.budgets.every((name) => isAwaitedBudget(facts, name))
        ? { ...one, blocks: false }
        : one,
    )
}

/** Returns a blocking finding for each pod that Kobe itself would refuse to evict. */
export function heldFindings(facts: RunFacts): Finding[] {
  const { scheduling } = facts.observed
  if (scheduling === undefined || isForced(facts)) return []
  const unsettled = new Set(unsettledPods(facts).map((pod) => workloadOfPod(facts, pod)))
  const sets = allWorkloads(facts).filter(
    (workload) =>
      (unsettled.has(workload) && workloadHealth(facts, workload).ready.length === 1) ||
      (hasMembers(workload) && workloadHealth(facts, workload).ready.length < Math.max(workload.wanted, 3)) ||
      optsIn(facts, workload) ||
      lastingRefusal(facts, workload),
  )
  const webhooks = podWebhooks(scheduling).flatMap(
    ({ service }) => (service && podsByService(scheduling).get(service)) ?? [],
  )
  const irreplaceable = new Set(sets.flatMap((workload) => irreplaceableMembers(facts, workload)))
  return [...new Set([...sets.flatMap(({ pods }) => pods), ...webhooks, ...doomedDaemons(facts).keys()])].flatMap(
    (pod) => {
      const message = irreplaceable.has(pod)
        ? `${podName(pod)} is not recreated while an earlier member is not Ready: repair that one`
        : whyHeld(facts, pod)?.message
      return message
        ? { kind: 'MustStay', node: nodeNameOf(pod), pods: [podName(pod)], budgets: [], blocks: true, message }
        : []
    },
  )
}

function mendingNodes(facts: RunFacts): ReadonlySet<string> {
  const findings = findingsOf(facts)
  findings.mending ??= new Set(
    allWorkloads(facts).flatMap((workload) => {
      const unready = hasMembers(workload) ? workloadHealth(facts, workload).unreadyOnNodes : []
      return unready.length > 0 && majorityOf(facts, workload) > 0 ? unready.map(nodeNameOf) : []
    }),
  )
  return findings.mending
}

function refusedNodes(facts: RunFacts): ReadonlySet<string> {
  const findings = findingsOf(facts)
  findings.refused ??= new Set(
    allWorkloads(facts).flatMap((workload) => (lastingRefusal(facts, workload) ? workload.pods.map(nodeNameOf) : [])),
  )
  return findings.refused
}

/**
 * The ranks by which nodes are ordered, lowest first. A node whose drain failed in an earlier operation goes before the
 * nodes that are sure to stop the run, because the cause of its failure may have been repaired.
 */
const Turn = {
  Resumed: -2,
  Damaged: -1,
  Mending: 0,
  /** If the cause of a failed change remains, other nodes would be restarted for nothing. */
  FailedChange: 1,
  /** The machines that were added for a node's pods cost money while they wait. */
  WithRoomMade: 2,
  Free: 3,
  /** A retirement drains nodes with pods first, so that a moved pod shows that the remaining nodes work before any node is given up. */
  WithoutPods: 4,
  Doubtful: 5,
  Failed: 6,
  FailedAndDoubtful: 7,
  Undrainable: 8,
  FailedAndUndrainable: 9,
  WithoutRoom: 10,
} as const

function turnAfterFailure(turn: number): number {
  if (turn === Turn.Undrainable) return Turn.FailedAndUndrainable
  return turn === Turn.Doubtful ? Turn.FailedAndDoubtful : Turn.Failed
}

const turnsByFindings = memoize(
  (findings: readonly Finding[]) =>
    new Map(
      [...Map.groupBy(findings, ({ node }) => node)].map(([node, own]) => [
        node,
        own.some(({ blocks }) => blocks) ? Turn.Undrainable : Turn.Doubtful,
      ]),
    ),
)

/**
 * Returns a value below 1 that orders nodes of the same `Turn` by their number of database primaries. A primary whose
 * node goes last fails over only once, to a member on a node that is done. A node that an earlier run left marked gets
 * 0, so that it is not postponed. If the cluster has primaries, a rotation gives the operator's own node the highest
 * value.
 */
export function failoverCost(facts: RunFacts, { name, node }: ClusterNode): number {
  const findings = findingsOf(facts)
  findings.primaries ??= Map.groupBy(
    allWorkloads(facts)
      .filter(hasMembers)
      .flatMap(({ pods }) => pods.filter((pod) => isPrimary(facts, pod))),
    nodeNameOf,
  )
  if (findings.primaries.size === 0 || node?.mark !== undefined) return 0
  const count =
    node?.holdsOperator && facts.profile.launchesMachines ? MAX_PODS : (findings.primaries.get(name)?.length ?? 0)
  return count / (MAX_PODS + 1)
}

const MAX_PODS = 10_000

/** Returns the nodes whose change failed in an earlier operation, until one of them shows that the cause is gone. */
export const unansweredFailures = memoize((facts: RunFacts): ReadonlySet<string> => {
  const failed = (facts.observed.cluster.status?.failedChanges ?? []).flatMap((name) => facts.byName.get(name) ?? [])
  return new Set(failed.every((member) => isWork(facts, member)) ? failed.map(({ name }) => name) : [])
})

/** Returns a function that gives the rank of a node: its `Turn`, then the user's order, then its `failoverCost`. Lower ranks go first. */
export const blockageOf = memoize((facts: RunFacts): ((member: ClusterNode) => number) => {
  const { cluster } = facts.observed
  const turns = turnsByFindings(drainFindings(facts))
  const mending = mendingNodes(facts)
  const refused = refusedNodes(facts)
  const failed = new Set(cluster.status?.failedNodes?.filter((name) => !cluster.status?.failedChanges?.includes(name)))
  const unanswered = unansweredFailures(facts)
  const { withoutRoom } = findingsOf(facts)
  const byRoom = (name: string): number => {
    if (nodesWithRoomMade(facts.observed).has(name)) return Turn.WithRoomMade
    return keepsEmptiedNodes(facts.profile) && !podsOn(facts, name).some(needsNewPlace) ? Turn.WithoutPods : Turn.Free
  }
  const byPods = (name: string): number => turns.get(name) ?? (mending.has(name) ? Turn.Mending : byRoom(name))
  const byFailure = ({ name, node }: ClusterNode, turn: number): number => {
    if (failed.has(name)) return turnAfterFailure(turn)
    const isEarly = unanswered.has(name) || (unanswered.size > 0 && node?.mark !== undefined)
    return isEarly && turn < Turn.Doubtful ? Math.min(turn, Turn.FailedChange) : turn
  }
  const byState = (member: ClusterNode): number => {
    const { name } = member
    if (isRetried(member) || (cluster.status?.damage && isDamaged(facts, member))) return Turn.Damaged
    const turn = refused.has(name) ? Turn.Undrainable : byPods(name)
    return member.machine?.command?.isSetAside ? turnAfterFailure(turn) : byFailure(member, turn)
  }
  return (member) => {
    const turn = isResumed(member)
      ? Turn.Resumed
      : Math.max(byState(member), withoutRoom.get(member.name) ?? Turn.Resumed)
    return turn + byLabel(facts, member, failoverCost(facts, member))
  }
})

/** Returns true if the node is neither repaired first nor put off because its turn may fail. */
export function isUnblocked(facts: RunFacts, member: ClusterNode): boolean {
  const turn = Math.floor(blockageOf(facts)(member))
  return turn === Turn.Free || turn === Turn.WithoutPods
}

/**
 * Checks whether the node's pods would fit on other nodes. Returns true if it newly finds that they would not, that
 * pending pods may take the room, or that they need a label which the node's replacement may lack. The result is
 * cached, and `blockageOf` ranks the node later from then on.
 */
export function discoverNoRoom(facts: RunFacts, member: ClusterNode): boolean {
  const known = findingsOf(facts).withoutRoom
  if (facts.observed.scheduling === undefined || known.has(member.name) || known.size >= MAX_WITHOUT_ROOM) return false
  if ((roomProblem(facts, [member]) ?? foreseenDaemonsProblem(facts, [member])) !== undefined)
    known.set(member.name, Turn.WithoutRoom)
  else if (crowdedOut(facts, [member]).length + labelsAtRisk(facts, member).length > 0)
    known.set(member.name, Turn.Doubtful)
  return known.has(member.name)
}
