/** Adds the refusals and notes that apply only to `kobe node maintain` and `kobe node retire` to the planner's rollout plan. */

import type { Node } from '../../../api/builtin/node.ts'
import { isControlNode, zoneOf } from '../../../api/node-facts.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { plural } from '../../../base/plural.ts'
import { elapsed } from '../../../base/short-duration.ts'
import { someOf } from '../../../base/some-of.ts'
import type { RolloutPlan } from '../../nodes/state/cluster-insight.ts'
import { lateRebootOf } from '../../nodes/state/command.ts'
import { named } from '../../nodes/state/problem.ts'
import { note } from '../../nodes/state/step.ts'
import { nodesLeftWithOtherCommand, outdatedNodes } from '../command/changed-command.ts'
import { describeScripts } from '../command/command-digest.ts'
import { valuesOf, valuesProblem } from '../command/targets.ts'
import type { MaintainRequest } from '../maintain-request.ts'
import { describeControlNodes, lackingControlNodes } from '../receipts/change-standing.ts'
import { lastTurnOf, usualTurn } from '../receipts/last-turn.ts'
import { hasHadChange } from '../receipts/receipts.ts'
import { isSkipped, MAX_NODES, type RunRecord, wayOfRun } from '../record/record.ts'
import { hasHadCommand, isInSelection } from '../retire/retired-nodes.ts'
import { abandonedCommandOn, takeOverCordon } from '../turns/left-cordon.ts'
import { describeDownAgain, hasRebootedSinceFinished, isChosen, nodesDownAgain } from '../turns/node-changes.ts'
import { plannedNodes } from './next-night.ts'
import type { FoundRun } from './prepare.ts'

interface Planned {
  readonly plan: RolloutPlan
  readonly request: MaintainRequest
  readonly record: RunRecord
  readonly nodes: readonly Node[]
  /** The nodes that have taints or annotations of a rollout. */
  readonly traced: readonly Node[]
  readonly now: number
  /** The scheduled run that this one is about to go ahead of. Its traces are removed first. */
  readonly overtaken?: RunRecord | undefined
}

/** Describes the commands of aborted runs that may still be running on the planned nodes. */
function abandonedCommands({ plan, request, record, nodes, now }: Planned): string[] {
  const planned = new Set(plannedNodes(plan).filter((name) => !request.retry.includes(name)))
  return nodes.flatMap((node) => {
    const { name } = node.metadata
    const receipt = planned.has(name) ? abandonedCommandOn(node, record, now) : undefined
    return receipt && receipt.run !== record.id
      ? `a command of the aborted run ${receipt.run} may still be running on ${name}`
      : []
  })
}

const MAX_SHOWN_ZONES = 6

function tooMany(chosen: readonly Node[]): RolloutPlan['refused'] {
  if (chosen.length <= MAX_NODES) return undefined
  const zones = [...Map.groupBy(chosen, zoneOf)].flatMap(([zone, { length }]) =>
    zone === undefined || length > MAX_NODES ? [] : `--zone ${zone} (${plural(length, 'node')})`,
  )
  const ways = zones.length > 0 ? `--label, or with one of ${someOf(zones.sort(), MAX_SHOWN_ZONES)}` : '--label'
  const message = `one run takes at most ${MAX_NODES} nodes, and not ${chosen.length}: select fewer with ${ways}`
  return { reason: NodeReason.SelectorRefused, message }
}

/**
 * Returns the refusal of a new run whose nodes are too many, as far as the list of nodes tells, so that neither the pods are listed nor
 * a plan is made for nothing. `--only-if` may yet drop some, and a retirement leaves out those that it has emptied before.
 */
export function sizeRefusal({ request, record, nodes, now }: Omit<Planned, 'plan' | 'traced'>): RolloutPlan['refused'] {
  if (record.nodes !== undefined || request.onlyIf !== undefined) return undefined
  const isDue = (node: Node): boolean =>
    record.options.retirement ? !hasHadCommand(node) : !hasHadChange(record, node, now)
  return tooMany(
    nodes.filter(
      (node) => isInSelection(record.selection, node) && !isSkipped(record, node.metadata.name) && isDue(node),
    ),
  )
}

const REFUSALS: readonly ((planned: Planned) => RolloutPlan['refused'])[] = [
  function retiredControlNode({ plan, record, nodes }) {
    const isNamed = (node: Node): boolean => record.selection.selector?.names?.includes(node.metadata.name) === true
    const names = [
      ...nodes.flatMap((node) => (isControlNode(node) && isNamed(node) ? node.metadata.name : [])),
      ...plan.batches.flatMap(({ group, nodes: own }) => (group === 'control' ? own.map(({ name }) => name) : [])),
    ]
    if (!record.options.retirement || names.length === 0) return undefined
    return {
      reason: NodeReason.SelectorRefused,
      message: `${names[0]} is a control node, and only workers can be retired`,
    }
  },
  function namedControlNode({ record: { selection }, nodes }) {
    const node = nodes.find((one) => isControlNode(one) && selection.selector?.names?.includes(one.metadata.name))
    if (node === undefined || selection.groups?.includes('control')) return undefined
    return {
      reason: NodeReason.SelectorRefused,
      message: `${node.metadata.name} is a control node: add --group control`,
    }
  },
  ({ plan }) => plan.refused,
  function noWorkers({ record: { selection }, nodes }) {
    if (!nodes.every(isControlNode) || selection.groups?.includes('control')) return undefined
    return { reason: NodeReason.SelectorRefused, message: 'the cluster has only control nodes: add --group control' }
  },
  function otherOperation({ record: own, overtaken: record = own, traced: all }) {
    // A node's taints and annotations belong to this run if the run has a command record for it. A resumed retirement
    // also owns every node that it has chosen, because it handles emptied nodes again if the resume adds a command.
    const isOwn = (name: string): boolean =>
      record.commands.has(name) || Boolean(record.options.retirement && record.lastBatch && isChosen(record, name))
    const traced = all.filter((node) => !isOwn(node.metadata.name))
    if (traced.length === 0 || record.cluster?.operation !== undefined) return undefined
    const message = `another operation of Kobe has taints or annotations on ${named(traced.map(({ metadata }) => metadata))}: wait for it to end; if there is none, remove them with --abort`
    return { reason: NodeReason.ClusterBusy, message }
  },
  function unprovenQuorum({ plan, request }) {
    const waits = plan.batches.flatMap(({ group, waitsFor }) => (group === 'control' ? waitsFor : []))
    if (waits.length === 0 || request.mode === 'resume') return undefined
    return {
      reason: NodeReason.PreflightFailed,
      message: `the cluster cannot be shown to spare a control node: ${waits.join('; ')}`,
    }
  },
  function unusableValues({ plan, request, nodes }) {
    const planned = new Set(plannedNodes(plan))
    const [message] = nodes
      .map((node) => valuesOf(node, request.verb === 'retire'))
      .flatMap((values) => (planned.has(values.node) && valuesProblem(values, request.command)) || [])
    return message === undefined ? undefined : { reason: NodeReason.SelectorRefused, message }
  },
  function onlyWorkerWithoutRoom({ plan, record, nodes }) {
    const pods = plan.batches.flatMap((batch) => batch.nodes.flatMap((node) => node.pods ?? []))
    const stuck = pods.find(({ verdict }) => verdict === 'DoesNotFit')
    const isAlone = nodes.filter((node) => !isControlNode(node)).length <= 1 && plan.totalNodes === 1
    if (stuck === undefined || !isAlone || record.options.retirement || record.options.overrides?.allowNoRoom)
      return undefined
    return {
      reason: NodeReason.NoRoom,
      message: `${stuck.pod} would have no place (${stuck.reason}): add a worker, or relax that limit`,
    }
  },
  function abandonedCommand(planned) {
    const [message] = planned.request.isScheduled ? abandonedCommands(planned) : []
    const fix =
      'nobody attends a schedule, so it waits for --command-timeout; check the node, and repair it with a run of your own'
    return message === undefined
      ? undefined
      : { reason: NodeReason.MaintenanceUnfinished, message: `${message}: ${fix}` }
  },
  function tooManyNodes({ plan, nodes }) {
    if (plan.totalNodes <= MAX_NODES) return undefined
    const planned = new Set(plannedNodes(plan))
    return tooMany(nodes.filter(({ metadata }) => planned.has(metadata.name)))
  },
]

/**
 * Adds a warning to the plan about nodes that rebooted after the run had finished with them. A resume accepts such
 * reboots, so if no run was watching at the time, the user learns of them only here.
 */
export function withLateReboots(plan: RolloutPlan, stored: FoundRun | undefined, nodes: readonly Node[]): RolloutPlan {
  // Another change may have rebooted the node since.
  const isLate = (node: Node, record: RunRecord): boolean =>
    hasRebootedSinceFinished(record, node) && (lastTurnOf(node)?.run ?? record.id) === record.id
  const rebooted = nodes.filter((node) => stored?.record && isLate(node, stored.record))
  if (rebooted.length === 0 || stored?.record?.options.retirement) return plan
  const { reason, message } = lateRebootOf(rebooted.map(({ metadata }) => metadata.name))
  return { ...plan, notes: [...plan.notes, note(reason, message, 'Warning')] }
}

/**
 * Adds to the dry run of a resume what the planner cannot know, because it assumes that the user's checks pass. A resume
 * is not refused for a failing check, but waits for it. `failures` describes the checks that fail now.
 */
export function withResumeOutlook(plan: RolloutPlan, failures: string): RolloutPlan {
  const wait = `a check fails now, so the run would wait for it, and fail unless it passes in time; only nodes that it takes again do not wait: ${failures}`
  const end = 'the run is unfinished: without --dry-run, Kobe would judge the cluster once more, and then end the run'
  const notes = [
    ...(failures === '' ? [] : [note(NodeReason.PreflightFailed, wait, 'Warning')]),
    ...(plan.totalNodes === 0 ? [note(NodeReason.Resumed, end)] : []),
  ]
  return { ...plan, notes: [...plan.notes, ...notes] }
}

function secondTurns(record: RunRecord): RolloutPlan['notes'] {
  const nodes = outdatedNodes(record)
  const message = `the command's arguments or script have changed, so the nodes that were finished with the former ones get another turn at the end: ${named(nodes)}`
  return nodes.length === 0 ? [] : [note(NodeReason.Resumed, message, 'Warning')]
}

function formerCommands(record: RunRecord): RolloutPlan['notes'] {
  const nodes = nodesLeftWithOtherCommand(record)
  const message = `these nodes got another command, script or arguments, and do not get the present ones unless you add --retry NODE or --retry-changed: ${named(nodes)}`
  return nodes.length === 0 ? [] : [note(NodeReason.Resumed, message, 'Warning')]
}

function downAgain({ record, nodes }: Planned): RolloutPlan['notes'] {
  const down = nodesDownAgain(record, nodes)
  return down.length === 0 ? [] : [note(NodeReason.NodeUnreachable, describeDownAgain(down), 'Warning')]
}

function recurrence({ options: { change, isAppliedOnce } }: RunRecord): RolloutPlan['notes'] {
  const how = isAppliedOnce
    ? 'is applied once, so the nodes that have it are not chosen; to repeat it, add --retry-changed'
    : 'recurs, so a node that has had it can get it again'
  return change === undefined ? [] : [note(NodeReason.Entered, `the change ${change} ${how}`)]
}

function controlNodes({ record, nodes, now }: Planned): RolloutPlan['notes'] {
  const names = lackingControlNodes(record, nodes, now)
  return names.length === 0 ? [] : [note(NodeReason.Entered, describeControlNodes(names), 'Warning')]
}

const coveredScripts = ({ scripts }: MaintainRequest): RolloutPlan['notes'] =>
  scripts === undefined ? [] : [note(NodeReason.Entered, describeScripts(scripts))]

export function completePlan(planned: Planned): RolloutPlan {
  const { plan } = planned
  const [refused] = REFUSALS.flatMap((check) => check(planned) ?? [])
  const locks = note(
    NodeReason.LocksUnknown,
    'package locks and shutdown inhibitors are not checked, because Kobe runs no pod on the nodes',
  )
  const takenOver = new Set<unknown>(
    planned.nodes.flatMap((node) => (takeOverCordon(planned.record, node) ? node.metadata.name : [])),
  )
  const notes = planned.record.options.retirement
    ? plan.notes
    : [
        ...plan.notes.filter(({ reason, about }) => reason !== NodeReason.ForeignCordon || !takenOver.has(about?.name)),
        locks,
        ...abandonedCommands(planned).map((message) => note(NodeReason.MaintenanceUnfinished, message, 'Warning')),
        ...recurrence(planned.record),
        ...coveredScripts(planned.request),
        ...controlNodes(planned),
        ...downAgain(planned),
        ...secondTurns(planned.record),
        ...formerCommands(planned.record),
      ]
  return omitUndefined({ ...withEstimate(planned), refused, notes })
}

/** The planner knows no earlier operation of a command line, so the estimate comes from what the nodes remember. */
function withEstimate({ plan, record: { options }, nodes }: Planned): RolloutPlan {
  const usual = wayOfRun(options) === 'Maintain' ? usualTurn(nodes) : undefined
  if (usual === undefined) {
    const basis = options.retirement?.hasCommand === false ? 'how fast the pods start' : 'the command'
    return { ...plan, estimateBasis: `it depends on ${basis}` }
  }
  const { estimateUnknown: _known, ...rest } = plan
  return {
    ...rest,
    batches: plan.batches.map((batch) => ({ ...batch, estimateMs: usual.ms })),
    estimateMs: plan.batches.length * usual.ms,
    estimateBasis: `${elapsed(usual.ms)} a node, as in ${usual.run}`,
  }
}
