/** Implements `kobe node status` for the run of a cluster, with nothing but a kubeconfig. */

import type { Node } from '../../../../api/builtin/node.ts'
import { hasReadyCondition } from '../../../../api/node-facts.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { Label } from '../../../../api/v1alpha1/labels.ts'
import { compareNaturally } from '../../../../base/compare-naturally.ts'
import { plural } from '../../../../base/plural.ts'
import { elapsed } from '../../../../base/short-duration.ts'
import { idleFacts } from '../../../../controllers/cluster/members.ts'
import { accountOf, describeAccount, doneNodes } from '../../../../core/maintain/end/account.ts'
import { clusterWords } from '../../../../core/maintain/maintain-request.ts'
import { lastSuccessOf, lastTurnOf } from '../../../../core/maintain/receipts/last-turn.ts'
import { receiptsOf } from '../../../../core/maintain/receipts/receipts.ts'
import {
  describeFreeze,
  describeIntervention,
  type Interventions,
} from '../../../../core/maintain/record/interventions.ts'
import { describeUser } from '../../../../core/maintain/record/parts.ts'
import { changeOf, type RunRecord, verbOf } from '../../../../core/maintain/record/record.ts'
import type { RunLife, RunState } from '../../../../core/maintain/record/run-life.ts'
import { renderOperation } from '../../../../core/maintain/record/run-objects.ts'
import { isAhead } from '../../../../core/maintain/record/stored-times.ts'
import { isSuspectOfRun, leftCordonsOf } from '../../../../core/maintain/turns/node-changes.ts'
import { named } from '../../../../core/nodes/state/problem.ts'
import { ifKubeError } from '../../../../kube/errors.ts'
import { hasTraces, listNodes } from '../../../../runs/node-marks.ts'
import type { CommandContext, CommandInput } from '../../../define-command.ts'
import { describeCluster, type UserCluster } from '../../../host/user-cluster.ts'
import { printOperation } from '../../../nodes/operation-table.ts'
import { since } from '../../../terminal/live/elapsed.ts'
import { printGaps } from '../../../terminal/live/gap-table.ts'
import { plainMessage } from '../../../terminal/live/operation-view.ts'
import { clusterOptionsOf } from '../kubeconfig-options.ts'
import { viewOfRun } from '../maintain/show-progress.ts'
import { describeSilence, inCluster, lineFor, observeRun } from './steer-run.ts'

/** Returns a sentence that says whether the cluster has a run, and whether that is alive. */
function describeLife({ life, record, writer }: RunState): string {
  const unreadable = writer === undefined ? 'A run that is starting or ending' : 'A run whose record cannot be read'
  const run = record ? `The run ${record.id} of \`kobe node ${verbOf(record)}\`` : unreadable
  if (life.state === 'Silent') return `${run} does not answer: ${describeSilence(life)}.`
  if (life.state === 'Alive') return `${run} is alive, in ${life.holder}.`
  if (writer === undefined) return 'There is no unfinished run.'
  if (life.state === 'Ended') return `${run} is unfinished, and is not running.`
  return `${run} is unfinished, and counts as dead, because its process has been silent since ${formatTimestamp(life.since)}.`
}

/** Tells the user of `kobe node check` about a run, whose cordons explain some findings. That user may lack the rights to see it. */
export async function noteRun(context: CommandContext, cluster: UserCluster): Promise<void> {
  const seen = await observeRun(context, cluster).catch(ifKubeError())
  if (seen?.writer !== undefined) context.output.note(`kobe: ${describeLife(seen)}`)
}

function runView(record: RunRecord, life: RunLife, cluster: UserCluster, nodes: readonly Node[]) {
  const { metadata, ...draft } = renderOperation(record)
  const stored = { ...draft, metadata: { ...metadata, name: record.id, uid: '' }, status: record.operation ?? {} }
  const account = accountOf(record, { nodes, now: cluster.clock.now(), isAlive: life.state === 'Alive' })
  return {
    name: record.id,
    command: verbOf(record),
    change: record.options.retirement ? undefined : changeOf(record.options),
    alive: life.state === 'Alive',
    silent: life.state === 'Silent',
    startedAt: record.startedAt,
    reason: record.options.reason,
    parts: record.parts ?? [],
    done: doneNodes(account).length,
    total: account.nodes.length,
    summary: describeAccount(account),
    outcomes: account.nodes,
    needALook: account.nodes.flatMap(({ node, outcome, why }) => (why === undefined ? [] : { node, outcome, why })),
    operation: viewOfRun(stored, record, cluster),
  }
}

type RunView = ReturnType<typeof runView>

function printProgress(context: CommandContext, { operation, alive, summary }: RunView, now: number): void {
  const { output } = context
  const { ended, message } = operation
  if (alive && !ended) {
    printOperation(context, operation, 'the run', now)
    return
  }
  output.say('', `${summary}.`)
  if (message) output.say('', `${ended ? 'It ended with' : 'Last seen'}: ${plainMessage(operation)}`)
  printGaps(output, operation, now)
}

function printRun(context: CommandContext, run: RunView, now: number): void {
  const { output } = context
  const [first, ...later] = run.parts
  for (const [verb, part] of Object.entries({ Started: first, Resumed: later.at(-1) }))
    if (part) output.line(`${verb} at ${part.startedAt} by ${describeUser(part)}.`)
  if (run.change !== undefined) output.line(`Change: ${run.change}`)
  if (run.reason !== undefined) output.line(`Reason: ${run.reason}`)
  printProgress(context, run, now)
  output.section(
    ['NEEDS A LOOK', 'OUTCOME', 'WHY'],
    run.needALook.map(({ node, outcome, why }) => [node, outcome, why]),
  )
}

/** A process that was killed has left its taints and labels, which uncordoning the nodes by hand does not remove. */
function printTraces(
  { output }: CommandContext,
  input: CommandInput,
  { life, record }: RunState,
  nodes: readonly Node[],
): void {
  const { length } = nodes.filter(hasTraces)
  if (record === undefined || length === 0 || life.state === 'Alive' || life.state === 'Ended') return
  const ways = `repeat its command line with --resume, or give it up with \`${lineFor(input, verbOf(record), '--abort')}\``
  output.say('', `The run's taints, labels or annotations stay on ${plural(length, 'node')} until you ${ways}.`, 'busy')
}

function printWaiting({ output }: CommandContext, run: RunView | undefined): void {
  if (run) output.say('', `The scheduled run ${run.name} of ${run.change} waits for it. ${run.summary}.`)
}

/** The receipt of the last turn's run has what the account has found since, such as that the node is outdated. A later run may have replaced it. */
function nodeView(node: Node, now: number) {
  const receipts = receiptsOf(node)
  const last = receipts.findLast(({ run }) => run === lastTurnOf(node)?.run) ?? lastTurnOf(node)
  const { time, seconds, run, change, user, reason, cause } = last ?? {}
  const outcome = isSuspectOfRun(node) ? 'Suspect' : last?.outcome
  const successes =
    outcome === 'Suspect' || outcome === 'Outdated' ? [] : receipts.flatMap((one) => lastSuccessOf(one, now) ?? [])
  return {
    ...{
      name: node.metadata.name,
      ready: hasReadyCondition(node),
      time,
      seconds,
      run,
      change,
      user,
      reason,
      outcome,
      cause,
    },
    succeededAt: successes.sort().at(-1),
    cordonedFor: leftCordonsOf(node).join(' and ') || undefined,
  }
}

/** Lists the nodes that have waited longest for a success first. */
function printNodes({ output }: CommandContext, nodes: readonly ReturnType<typeof nodeView>[], now: number): void {
  const ago = (time: string | undefined): string | undefined =>
    isAhead(time, now) ? 'in the future' : time && `${since(time, now)} ago`
  const rows = nodes
    .toSorted((a, b) => (a.succeededAt ?? '').localeCompare(b.succeededAt ?? '') || compareNaturally(a.name, b.name))
    .map(({ name, succeededAt, outcome, time, seconds, change, run, user, reason }) => [
      name,
      ago(succeededAt) ?? 'none',
      ...[
        outcome,
        ago(time),
        seconds === undefined ? undefined : elapsed(seconds * 1000),
        change,
        run,
        user,
        reason,
      ].map((cell) => cell ?? '-'),
    ])
  output.section(['NODE', 'LAST SUCCESS', 'LAST TURN', 'ENDED', 'TOOK', 'CHANGE', 'RUN', 'BY', 'REASON'], rows)
  const down = nodes.flatMap(({ name, ready }) => (ready ? [] : name))
  if (down.length > 0) output.say('', `Not Ready now: ${named(down)}.`, 'busy')
  for (const [change, same] of Map.groupBy(nodes, ({ cordonedFor }) => cordonedFor))
    if (change !== undefined) output.say('', `Still cordoned, until ${change} succeeds there: ${named(same)}.`, 'busy')
}

const isExcluded = (node: Node): boolean =>
  !node.spec?.unschedulable && idleFacts(node).guards?.loadBalancers === 'ours'

const describeExcluded = (names: readonly string[], input: CommandInput): string =>
  `These nodes take pods, but Kobe has left them out of the load balancers: ${names.join(', ')}. If they are sound, run \`kubectl label node ${names.join(' ')} ${Label.excludeFromLoadBalancers}-${clusterWords({ clusterOptions: clusterOptionsOf(input) })}\`.`

const describeRequests = ({ freezes, cancel }: Interventions): string[] => [
  ...freezes.map((freeze) => `Frozen since ${freeze.since || 'an unknown time'}: ${describeFreeze(freeze)}`),
  ...(cancel ? [`It has been cancelled ${describeIntervention(cancel)}.`] : []),
]

export const showRun = (context: CommandContext, input: CommandInput): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const { output } = context
    const listed = await listNodes(cluster.client)
    const seen = await observeRun(context, cluster, undefined, listed)
    const { freezes, cancel } = seen.requests
    const run = seen.record && runView(seen.record, seen.life, cluster, listed)
    const waiting = seen.waiting && runView(seen.waiting, { state: 'Ended' }, cluster, listed)
    const now = cluster.clock.now()
    const nodes = listed.map((node) => nodeView(node, now))
    // A live run removes the label itself, once it has verified the node.
    const excluded = seen.life.state === 'Alive' ? [] : listed.filter(isExcluded).map(({ metadata }) => metadata.name)
    await output.result(
      { context: cluster.context, server: cluster.server, run, waiting, freezes, cancel, nodes, excluded },
      () => {
        output.line(describeCluster(cluster))
        output.say('', describeLife(seen))
        for (const line of describeRequests(seen.requests)) output.say('', line, 'busy')
        if (run) printRun(context, run, now)
        printTraces(context, input, seen, listed)
        printWaiting(context, waiting)
        printNodes(context, nodes, now)
        if (excluded.length > 0) output.say('', describeExcluded(excluded, input))
      },
    )
  })
