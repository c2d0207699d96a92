/**
 * What a rollout would do if it started now: refusals, leftovers to release, skipped nodes, batches and duration. It uses the
 * same functions as the real rollout, so the order matches. A refused rollout still gets its batches.
 */

import type { StoredMeta } from '../../../api/resource.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { withNodeOperationDefaults } from '../../../api/v1alpha1/defaults.ts'
import type { NodeGroup, OperationHolder } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Finding } from '../../drain/preview.ts'
import type { Note } from '../../plan.ts'
import { refusal, wantedNow } from '../cluster/claim-cluster.ts'
import { holderOf, stateOf } from '../cluster/held-cluster.ts'
import { orderedGroups, type Work, workOf } from '../limits/pick-batch.ts'
import type { Problem } from '../limits/preflight.ts'
import { missingData } from '../limits/preflight.ts'
import { nodeTimeoutOf } from '../limits/timeouts.ts'
import type { Freeze, ManagedClusterObserved, Member, NodesObserved } from '../model.ts'
import type { Capabilities, ProviderProblems, Settings } from '../provider-facts.ts'
import { describeLedger, notInService } from '../replace/ledger.ts'
import { isReplace } from '../replace/strategy.ts'
import type { LeftOut } from '../run/left-out.ts'
import { overrideNotes } from '../run/overrides.ts'
import { freezesOf, healthyLeftovers } from '../run/plan-next.ts'
import { restartReason } from '../run/restart.ts'
import {
  differs,
  isRunning,
  isStopped,
  isWork,
  type RunFacts,
  reasonsToUpdate,
  runFacts,
  wantedOf,
} from '../run/run-facts.ts'
import { aboutNode, foreignCordonNotes, note } from '../run/step.ts'
import { previewScale } from '../scale/preview-scale.ts'
import { settingsDrift } from '../settings/out-of-date.ts'
import { groupsToStore, refuseStored, settingsProblems } from '../settings/store-settings.ts'
import type {
  PlannedBatch,
  PlannedFinding,
  PlannedGroup,
  PlannedNode,
  RolloutPlan,
  RolloutRequest,
} from './cluster-insight.ts'
import { estimateBatch, type Pace, paceOf } from './estimate.ts'
import { assumedHealthNotes, foreseenHealth } from './foreseen-health.ts'
import { type PredictedBatch, predictBatches } from './predict-batches.ts'
import { releasedNode } from './projected-cluster.ts'

export interface RolloutObserved extends ManagedClusterObserved, Pick<NodesObserved, 'upgrade' | 'upgradeError'> {
  readonly capabilities: Capabilities
  readonly freezes: readonly Freeze[]
  /** Settings of the cluster as a whole, from before its groups had their own. */
  readonly clusterWide?: Settings
  /** What the provider says of the settings that the groups would have, by name of the group. */
  readonly problems: ProviderProblems
}

export function planRollout(observed: RolloutObserved, request: RolloutRequest, now: number): RolloutPlan {
  const { facts, unknown } = factsOf(observed, request, now)
  const work = canTell(observed) ? workOf(facts) : { queue: [], leftOut: [] }
  const pace = paceOf({
    ...observed,
    // A replacement and a restart take different amounts of time.
    operations: observed.operations.filter(
      (operation) => isReplace({ ...observed, operation }) === isReplace(facts.observed),
    ),
  })
  const batches =
    request.type === 'Scale'
      ? previewScale(facts, estimateBatch(pace, 'worker'))
      : predictBatches(facts, work).map((batch) => plannedBatch(facts, pace, batch))
  const refused = [...unknown, ...refusals(observed, facts, request)]
  return omitUndefined({
    cluster: observed.cluster.metadata.name,
    state: stateOf(observed.cluster),
    refused: refused.length === 0 ? undefined : joined(refused),
    groups: orderedGroups(facts).map((group) => plannedGroup(facts, work, group)),
    batches,
    leftOut: work.leftOut.map(({ name, reason, message }) => ({ node: name, reason, message })),
    totalNodes: batches.reduce((sum, { nodes }) => sum + nodes.length, 0),
    estimateMs: batches.reduce((sum, { estimateMs }) => sum + estimateMs, 0),
    estimateBasis: pace.basis,
    notes: notesOf(observed, facts, batches),
  })
}

/** The run as it would be with this request, once it has put back in use what an earlier one left behind. */
function factsOf(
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
  const operation = operationFor(cluster.metadata, request)
  const asked: NodesObserved = { ...observed, health: foreseenHealth(observed), cluster, operation }
  const holder: OperationHolder = {
    name: '',
    uid: '',
    type: operation.spec.type,
    startedAt: formatTimestamp(now),
    from: stateOf(cluster),
    wanted: operation.spec.type === 'Rollout' ? wantedNow(asked) : [],
  }
  const facts = runFacts(asked, holder, now)
  const back = new Set(
    healthyLeftovers(facts)
      .filter((member) => inProgressBy(facts, member) === undefined)
      .map(({ name }) => name),
  )
  if (back.size === 0) return { facts, unknown }
  const members = asked.members.map((member) =>
    back.has(member.name) && member.node !== undefined ? { ...member, node: releasedNode(member.node) } : member,
  )
  return { facts: runFacts({ ...asked, members }, holder, now), unknown }
}

function operationFor(
  { name, namespace }: RolloutObserved['cluster']['metadata'],
  { settings: _storedInCluster, groups, ...request }: RolloutRequest,
): NodesObserved['operation'] {
  return withNodeOperationDefaults({
    metadata: omitUndefined<StoredMeta>({ name: '', uid: '', namespace }),
    spec: omitUndefined({ type: 'Rollout', clusterRef: { name }, groups: groups && [...groups], ...request }),
  })
}

const canTell = ({ machinesKnown, nodesKnown }: RolloutObserved): boolean => machinesKnown && nodesKnown

function refusals(observed: RolloutObserved, facts: RunFacts, request: RolloutRequest): readonly Problem[] {
  const blind = [missingData(observed) ?? []].flat()
  const entering = refusal(facts.observed)
  if (entering !== undefined) return [entering, ...blind]
  if (observed.upgradeError !== undefined) return [{ reason: NodeReason.NoData, message: observed.upgradeError }]
  if (facts.holder.type !== 'Rollout') return blind
  return [...settingsRefusals(observed, facts, request), ...blind]
}

function settingsRefusals(
  observed: RolloutObserved,
  { observed: asked, spec }: RunFacts,
  request: RolloutRequest,
): Problem[] {
  const { problems } = observed
  if (request.settings === undefined) return refuseStored(asked, problems, !isReplace(asked))
  return settingsProblems(observed, { rollout: !isReplace(asked), nodeGroups: spec.nodeGroups, problems })
}

const joined = (problems: readonly Problem[]): { reason: string; message: string } => ({
  reason: problems[0]?.reason ?? NodeReason.StateRefused,
  message: [...new Set(problems.map(({ message }) => message))].join('; '),
})

function plannedBatch(facts: RunFacts, pace: Pace, { group, members, waitsFor }: PredictedBatch): PlannedBatch {
  return {
    group,
    nodes: members.map((member) => plannedNode(facts, member)),
    waitsFor: waitsFor.map(({ message }) => message),
    estimateMs: estimateBatch(pace, facts.groups.get(group)?.type ?? 'worker'),
  }
}

/** Name of the running operation, if the node is in its batch. */
function inProgressBy({ observed }: RunFacts, { name }: Member): string | undefined {
  const holder = holderOf(observed.cluster)
  return holder?.batch?.nodes.some((entry) => entry.name === name) ? holder.name : undefined
}

function plannedNode(facts: RunFacts, member: Member): PlannedNode {
  const causes = reasonsToUpdate(facts, member).concat(restartReason(facts, member) ?? [])
  const running = inProgressBy(facts, member)
  if (running !== undefined)
    return { name: member.name, reasons: [...causes, `in progress in operation ${running}`], findings: [] }
  const marked = member.node?.mark !== undefined
  const reasons = [
    ...causes,
    ...(isStopped(member) ? ['its machine is stopped'] : []),
    ...(isReplace(facts.observed) && !isStopped(member) ? [notInService(facts.observed, member) ?? []].flat() : []),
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

function whySkipped(facts: RunFacts, leftOut: readonly LeftOut[], own: readonly Member[]): string | undefined {
  const names = new Set(own.map(({ name }) => name))
  const why = new Set(leftOut.filter(({ name }) => names.has(name)).map(({ message }) => message))
  if (why.size > 0) return [...why].join('; ')
  const outside = own.some((member) => differs(facts, member) && !isWork(facts, member))
  return outside ? 'none of its nodes is selected' : undefined
}

function notesOf(observed: RolloutObserved, facts: RunFacts, batches: readonly PlannedBatch[]): Note[] {
  const planned = batches.flatMap(({ nodes }) => nodes.flatMap(({ name }) => facts.byName.get(name) ?? []))
  const back = observed.members.filter(({ name, node }) => node !== undefined && facts.byName.get(name)?.node !== node)
  return [
    ...freezesOf(facts).map(({ reason }) =>
      note(NodeReason.Frozen, `nothing starts while frozen: ${reason}`, 'Warning'),
    ),
    ...overrideNotes(facts.observed),
    ...imageNotes(facts),
    ...assumedHealthNotes(facts.observed.health),
    ...back.map(({ name, node }) => {
      const message = `${name} was left behind by an earlier run and is put back in use first`
      return note(NodeReason.LeftoverReleased, message, 'Info', aboutNode(name, node?.uid))
    }),
    ...batches.flatMap(({ nodes, waitsFor }) =>
      waitsFor.map((what) => note(NodeReason.PreflightFailed, `before ${nodes[0]?.name}: ${what}`, 'Warning')),
    ),
    ...(isReplace(facts.observed)
      ? describeLedger(observed).map((what) => note(NodeReason.Provisioning, `resolved first: ${what}`))
      : foreignCordonNotes(planned.flatMap(({ node }) => node ?? []))),
    ...planned.filter(isBusy).map(({ name, machine }) => {
      const message = `${name}: its machine is ${machine?.state}: the run would wait for it, ${nodeTimeoutOf(facts.spec)} at most`
      return note(NodeReason.PreflightFailed, message, 'Warning', aboutNode(name))
    }),
  ]
}

function imageNotes(facts: RunFacts): Note[] {
  const { members, cluster } = facts.observed
  const count = members.filter(
    (member) =>
      settingsDrift(member.machine?.settings, omitUndefined<Settings>({ image: wantedOf(facts, member).image }))
        .length > 0,
  ).length
  const message = `${count} node(s) have an outdated image, which only a replacement changes: see \`kobe node rotate ${cluster.metadata.name} --dry-run\``
  return count === 0 || isReplace(facts.observed) ? [] : [note(NodeReason.Unsupported, message, 'Warning')]
}

/** Its machine accepts no request until its current transition ends. */
const isBusy = (member: Member): boolean => !isRunning(member) && !isStopped(member)

/** Puts what was found of each node where the node is. */
export function withFindings(
  plan: RolloutPlan,
  findings: readonly Finding[],
  notes: readonly Note[] = [],
): RolloutPlan {
  const byNode = Map.groupBy(findings, ({ node }) => node)
  const of = (name: string): PlannedFinding[] => (byNode.get(name) ?? []).map(({ node: _known, ...finding }) => finding)
  return {
    ...plan,
    batches: plan.batches.map((batch) => ({
      ...batch,
      nodes: batch.nodes.map((node) => ({ ...node, findings: of(node.name) })),
    })),
    notes: [...plan.notes, ...notes],
  }
}
