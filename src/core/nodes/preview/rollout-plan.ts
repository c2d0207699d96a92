/**
 * Builds the dry-run plan of a rollout: what would refuse it, which nodes of an earlier run it would release, which
 * nodes it would skip, its batches and its duration. It uses the same functions as the real rollout, so the order
 * matches. The plan of a refused rollout still lists its batches.
 */

import type { NodeGroup } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { mapInSteps, type Steps } from '../../../base/steps.ts'
import type { Finding } from '../../drain/preview.ts'
import type { PodPlacement } from '../../placement/model.ts'
import { placePods } from '../../placement/place-pods.ts'
import type { Note } from '../../plan.ts'
import { lacksNode } from '../availability/pod-health.ts'
import { findWorkload } from '../availability/workloads.ts'
import { orderedGroups, type Work, workOf } from '../batches/pick-batch.ts'
import { orderNotes } from '../batches/user-order.ts'
import { refusal } from '../cluster/claim-cluster.ts'
import type { LeftOut } from '../limits/left-out.ts'
import { isDead } from '../limits/repair.ts'
import { placementRequest, roomProblem } from '../limits/room.ts'
import { isWork } from '../limits/work.ts'
import type { ClusterNode, Freeze, ManagedClusterObserved, NodesObserved } from '../model.ts'
import type { Capabilities, ObstacleFacts, ProviderProblems, Settings } from '../provider-facts.ts'
import { obstacleNotes, obstacleRefusal, surgeLimitNotes } from '../replace/obstacles.ts'
import { healthyLeftovers } from '../run/plan-next.ts'
import { previewScale } from '../scale/preview-scale.ts'
import type {
  ForeseenGap,
  PlannedBatch,
  PlannedGroup,
  PlannedNode,
  RolloutPlan,
  RolloutRequest,
} from '../state/cluster-insight.ts'
import { lockOf, stateOf } from '../state/held-cluster.ts'
import { notInService } from '../state/ledger.ts'
import { waitsForNewNodes } from '../state/make-room.ts'
import { allOf, missingData, type Problem } from '../state/problem.ts'
import { profileOf } from '../state/profile.ts'
import { restartReason } from '../state/restart.ts'
import { differs, isForced, isStopped, type RunFacts, reasonsToUpdate, runFacts } from '../state/run-facts.ts'
import { isSuspect } from '../state/suspect.ts'
import { drainTimeoutOf } from '../state/timeouts.ts'
import type { OperationOptions } from '../targets/rotate-request.ts'
import { groupsToStore, settingsChanges, settingsProblems } from '../targets/store-settings.ts'
import { dryRun } from './dry-run.ts'
import { estimateBatch, type Pace, paceOf } from './estimate.ts'
import type { DrainedTogether } from './foreseen-gaps.ts'
import { planNotes } from './plan-notes.ts'
import { folderNotes, placementNotes, withPods } from './planned-pods.ts'
import { withRetirement } from './planned-retirement.ts'
import { roomNotes } from './planned-room.ts'
import { foresee, workloadNotes } from './planned-workloads.ts'
import { limitNotes, type Predicting, predictBatches, trialNotes } from './predict-batches.ts'
import { releasedNode } from './projected-cluster.ts'

export interface RolloutObserved
  extends ManagedClusterObserved,
    ObstacleFacts,
    Pick<NodesObserved, 'upgrade' | 'upgradeError'> {
  readonly capabilities: Capabilities
  readonly freezes: readonly Freeze[]
  /**
   * The machine settings that the provider reports for the cluster as a whole. They are the starting point while no
   * node group has settings.
   */
  readonly clusterWide?: Settings
  /** The provider's objections to the settings that the groups would have, by group name. */
  readonly problems: ProviderProblems
}

export function* planRollout(
  observed: RolloutObserved,
  request: RolloutRequest,
  now: number,
  predicting?: Predicting,
): Steps<RolloutPlan> {
  const { facts, unknown } = factsOf(observed, request, now)
  const work = observed.machinesKnown && observed.nodesKnown ? workOf(facts) : { queue: [], leftOut: [] }
  const pace = paceOf({
    ...observed,
    // Only earlier operations with the same strategy count, because a replacement and a restart take different amounts of time.
    operations: observed.operations.filter(
      (operation) => profileOf({ ...observed, operation }).launchesMachines === facts.profile.launchesMachines,
    ),
  })
  const { batches, placements, notes, gaps } = yield* request.type === 'Scale'
    ? scaleBatches(facts, pace)
    : rolloutBatches(facts, work, pace, predicting)
  const refused = [...unknown, ...refusals(observed, facts)]
  const plan = omitUndefined<RolloutPlan>({
    cluster: observed.cluster.metadata.name,
    state: stateOf(observed.cluster),
    refused: refused.length === 0 ? undefined : allOf(refused),
    groups: orderedGroups(facts).map((group) => plannedGroup(facts, work, group)),
    batches,
    gaps,
    leftOut: work.leftOut.map(({ name, reason, message }) => ({
      node: name,
      group: facts.byName.get(name)?.group ?? '',
      reason,
      message,
    })),
    settingsChanges: settingsChanges(observed.cluster.spec.nodeGroups, facts.spec.nodeGroups),
    forcesDrainAfter: batches.length === 0 ? undefined : forcesDrainAfter(facts),
    totalNodes: batches.reduce((sum, { nodes }) => sum + nodes.length, 0),
    estimateMs: batches.reduce((sum, { estimateMs }) => sum + estimateMs, 0),
    estimateBasis: pace.basis,
    estimateUnknown: pace.isUnknown,
    notes: [
      ...obstacleNotes(facts),
      ...surgeLimitNotes(facts),
      ...planNotes(observed, facts, batches),
      ...notes,
      ...folderNotes(facts, batches),
      ...(batches.length + work.leftOut.length === 0 ? [] : placementNotes(facts, placements, waitsForNewNodes(facts))),
    ],
  })
  return withRetirement(facts, plan, placements)
}

/** Returns the facts of the requested run, after it has released the nodes that an earlier run left behind. */
export function factsOf(
  observed: RolloutObserved,
  request: RolloutRequest,
  now: number,
): { readonly facts: RunFacts; readonly unknown: readonly Problem[] } {
  const { spec } = observed.cluster
  const { nodeGroups, problems: unknown } =
    request.settings === undefined
      ? { nodeGroups: spec.nodeGroups, problems: [] }
      : groupsToStore(spec.nodeGroups, request.settings, observed)
  const cluster = { ...observed.cluster, spec: { ...spec, nodeGroups } }
  const { settings: _storedInCluster, groups, ...rest } = request
  const options = omitUndefined<OperationOptions>({ type: 'Rollout', groups: groups?.slice(), ...rest })
  const facts = dryRun({ ...observed, cluster }, options, now)
  const { observed: asked, lock } = facts
  const back = new Set(
    healthyLeftovers(facts)
      .filter((member) => inProgressBy(facts, member) === undefined)
      .map(({ name }) => name),
  )
  if (back.size === 0) return { facts, unknown }
  const members = asked.members.map((member) =>
    back.has(member.name) && member.node !== undefined ? { ...member, node: releasedNode(member.node) } : member,
  )
  return { facts: runFacts({ ...asked, members, cluster: withoutHomelessDamage(facts) }, lock, now), unknown }
}

/**
 * Returns the cluster without the damage of workloads whose pods have no node. Those may only wait for the nodes that the
 * run first puts back in use, so the scheduler's verdict on them is about to be out of date.
 */
function withoutHomelessDamage(facts: RunFacts): RunFacts['observed']['cluster'] {
  const { cluster } = facts.observed
  const damage = cluster.status?.damage?.filter(({ uid }) => !findWorkload(facts, uid)?.pods.some(lacksNode))
  return damage === undefined ? cluster : { ...cluster, status: { ...cluster.status, damage } }
}

function refusals(observed: RolloutObserved, facts: RunFacts): readonly Problem[] {
  const { profile, spec } = facts
  const blind = [missingData(observed) ?? []].flat()
  const entering = refusal(facts.observed)
  if (entering !== undefined) return [entering, ...blind]
  if (observed.upgradeError !== undefined) return [{ reason: NodeReason.NoData, message: observed.upgradeError }]
  const asked = { rollout: !profile.launchesMachines, nodeGroups: spec.nodeGroups, problems: observed.problems }
  const ofSettings = profile.rollsGroups ? settingsProblems(observed, asked) : []
  // Obstacles are reported only if the settings are valid, because the provider would report invalid settings a second
  // time as an obstacle.
  return [...(ofSettings.length > 0 ? ofSettings : [obstacleRefusal(facts) ?? []].flat()), ...blind]
}

interface PlannedBatches {
  readonly batches: readonly PlannedBatch[]
  /** The pod placements of all batches, in order. */
  readonly placements: readonly PodPlacement[]
  readonly notes: readonly Note[]
  readonly gaps: readonly ForeseenGap[]
}

/**
 * The number of nodes for which a plan lists every pod. Later nodes omit the pods that simply fit elsewhere. Such pods
 * would make up most of the plan, and may have moved by the time those nodes are drained.
 */
const NODES_WITH_ALL_PODS = 500

function* rolloutBatches(facts: RunFacts, work: Work, pace: Pace, predicting?: Predicting): Steps<PlannedBatches> {
  const predicted = yield* predictBatches(facts, work, predicting)
  const first = new Set(predicted.flatMap(({ members }) => members).slice(0, NODES_WITH_ALL_PODS))
  const listed = (member: ClusterNode, all: readonly PodPlacement[]) =>
    first.has(member) ? all : all.filter(({ verdict }) => verdict !== 'Fits')
  const batches = yield* mapInSteps(predicted, ({ group, members, waitsFor, placements }) => ({
    group,
    nodes: members.map((member) => withPods(plannedNode(facts, member), listed(member, placements), waitsFor)),
    waitsFor: waitsFor.map(({ message }) => message),
    estimateMs: estimateBatch(pace, facts.groups.get(group)?.type ?? 'worker'),
  }))
  const { notes, gaps } = yield* effectsOf(facts, predicted)
  return {
    batches,
    placements: predicted.flatMap(({ placements }) => placements),
    notes: [...orderNotes(facts, predicted), ...notes, ...trialNotes(facts, predicted)],
    gaps,
  }
}

function* effectsOf(
  facts: RunFacts,
  batches: readonly DrainedTogether[],
): Steps<Pick<PlannedBatches, 'notes' | 'gaps'>> {
  const foreseen = yield* foresee(facts, batches)
  const notes = [...roomNotes(facts, batches), ...(yield* workloadNotes(facts, batches, foreseen))]
  return { notes: [...notes, ...limitNotes(batches)], gaps: foreseen.gaps }
}

function* scaleBatches(facts: RunFacts, pace: Pace): Steps<PlannedBatches> {
  const { scheduling } = facts.observed
  const [batch] = previewScale(facts, estimateBatch(pace, 'worker'))
  if (batch === undefined) return { batches: [], placements: [], notes: [], gaps: [] }
  const leaving = batch.nodes.flatMap(({ name }) => facts.byName.get(name) ?? [])
  const placements = scheduling === undefined ? [] : placePods(scheduling, placementRequest(facts, leaving))
  const problems = [roomProblem(facts, leaving) ?? []].flat()
  return {
    batches: [{ ...batch, nodes: batch.nodes.map((node) => withPods(node, placements, problems)) }],
    placements,
    ...(yield* effectsOf(facts, [{ members: leaving, placements }])),
  }
}

/** Returns the name of the running operation if the node is in that operation's current batch. */
function inProgressBy({ observed }: RunFacts, { name }: ClusterNode): string | undefined {
  const lock = lockOf(observed.cluster)
  return lock?.batch?.nodes.some((entry) => entry.name === name) ? lock.name : undefined
}

function plannedNode(facts: RunFacts, member: ClusterNode): PlannedNode {
  const causes = reasonsToUpdate(facts, member).concat(restartReason(facts, member) ?? [])
  const running = inProgressBy(facts, member)
  if (running !== undefined)
    return { name: member.name, reasons: [...causes, `in progress in operation ${running}`], findings: [] }
  const marked = member.node?.mark !== undefined
  const reasons = [
    ...causes,
    ...(isStopped(member) ? ['its machine is stopped'] : []),
    ...(facts.profile.launchesMachines && !isStopped(member)
      ? [notInService(facts.observed, member) ?? []].flat()
      : []),
    ...(isSuspect(member) ? ['its last change has probably broken it'] : []),
    ...(marked ? ['an earlier run left its mark on it'] : []),
  ]
  return omitUndefined({
    name: member.name,
    reasons,
    leftover: marked || isStopped(member) ? true : undefined,
    findings: [],
  })
}

function plannedGroup(facts: RunFacts, work: Work, { name, type }: NodeGroup): PlannedGroup {
  const own = facts.byGroup.get(name) ?? []
  const taken = work.queue.some(({ group }) => group.name === name)
  return omitUndefined({
    name,
    type,
    nodes: own.length,
    outOfDate: own.filter((member) => differs(facts, member)).length,
    skipped: taken ? undefined : whySkipped(facts, work.leftOut, own),
  })
}

function whySkipped(facts: RunFacts, leftOut: readonly LeftOut[], own: readonly ClusterNode[]): string | undefined {
  const names = new Set(own.map(({ name }) => name))
  const why = new Set(leftOut.filter(({ name }) => names.has(name)).map(({ message }) => message))
  if (why.size > 0) return [...why].join('; ')
  const outside = own.some((member) => differs(facts, member) && !isWork(facts, member))
  return outside ? 'none of its nodes is selected' : undefined
}

export const deadNodes = (facts: RunFacts): Set<string> =>
  new Set(facts.observed.members.flatMap((member) => (isDead(facts, member) ? member.name : [])))

/** Adds the findings to their nodes in the plan. */
export function withFindings(
  plan: RolloutPlan,
  findings: readonly Finding[],
  notes: readonly Note[] = [],
): RolloutPlan {
  const byNode = Map.groupBy(findings, ({ node }) => node)
  const of = (name: string) => (byNode.get(name) ?? []).map(({ node: _known, ...finding }) => finding)
  return {
    ...plan,
    batches: plan.batches.map((batch) => ({
      ...batch,
      nodes: batch.nodes.map((node) => ({ ...node, findings: [...of(node.name), ...node.findings] })),
    })),
    notes: [...plan.notes, ...notes],
  }
}

function forcesDrainAfter(facts: RunFacts): string | undefined {
  const { scale } = facts.lock
  const onlyAdds = scale !== undefined && scale.to >= scale.from
  if (onlyAdds || !isForced(facts)) return undefined
  return facts.observed.operation.spec.drainTimeout ?? drainTimeoutOf(facts.spec)
}
