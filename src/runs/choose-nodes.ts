/** Chooses the nodes of a new run, or of a scheduled one that continues, and makes its plan. */

import type { Node } from '../api/builtin/node.ts'
import { hasReadyCondition } from '../api/node-facts.ts'
import { type NodeCause, namesOf } from '../api/node-outcomes.ts'
import { idleFacts } from '../controllers/cluster/members.ts'
import { nodeSaysDoNotDisrupt } from '../core/drain/do-not-disrupt.ts'
import { hasHadChange, leftUnproven } from '../core/maintain/receipts/receipts.ts'
import { type Failure, isFinished, isSkipped, type RunRecord, unprovenNodes } from '../core/maintain/record/record.ts'
import { plannedNodes, retakenNodes, startedAnew, stuckNodes } from '../core/maintain/start/next-night.ts'
import { interruptedTest } from '../core/maintain/start/resume.ts'
import { failuresOf, withFailures } from '../core/maintain/turns/failures.ts'
import { withLeftCordons } from '../core/maintain/turns/left-cordon.ts'
import { isSuspectOfRun, nodesByName } from '../core/maintain/turns/node-changes.ts'
import { hasOpenFailures, isClosedByRun } from '../core/maintain/turns/unsettled-change.ts'
import type { RolloutPlan } from '../core/nodes/state/cluster-insight.ts'
import type { Clock } from '../kube/clock.ts'

/** The nodes for which `--only-if` has said that they need no work, and those for which it has ended with an error. */
export type Answers = Readonly<Record<'unneeded' | 'unanswered', readonly NodeCause[]>>

interface Choosing {
  readonly runner: { readonly clock: Clock; plan(signal: AbortSignal): Promise<RolloutPlan> }
  readonly store: { record: RunRecord }
  readonly nodes: readonly Node[]
  /** Runs `--only-if`. It rejects if the run cannot go on without the nodes that give no answer. */
  readonly ask: ((nodes: readonly Node[]) => Promise<Answers>) | undefined
  /** Set if a schedule continues the run. It returns the identity that the run gets if it starts anew. */
  readonly renew: (() => Pick<RunRecord, 'id' | 'startedAt' | 'options'>) | undefined
  /** Set if the run chooses its nodes again whatever it has left, as at the start of a round. */
  readonly mustRenew: boolean
  /** Returns true if the node gets the command even if it has had the change. */
  readonly repeats: (name: string) => boolean
  readonly signal: AbortSignal
}

export interface Choice {
  readonly plan: RolloutPlan
  readonly skipped: readonly NodeCause[]
  /** Whether a schedule has replaced its unfinished run with a new one. */
  readonly isRenewed?: boolean
}

const nodesOfPlan = (plan: RolloutPlan): string[] => [...plannedNodes(plan), ...plan.leftOut.map(({ node }) => node)]

/** Leaves the chosen nodes in the store's record, which is not saved yet. A resume keeps the nodes that it has. */
export async function chooseNodes(choosing: Choosing): Promise<Choice> {
  const { runner, store, nodes, ask, renew, signal } = choosing
  const before = store.record
  const plan = await runner.plan(signal)
  if (plan.refused !== undefined) return { plan, skipped: [] }
  if (before.nodes === undefined) return await narrow(choosing, plan)
  const stuck = stuckNodes(before, plan)
  const isStuck = stuck.size > 0 && plannedNodes(plan).every((name) => stuck.has(name))
  if (renew === undefined || (ask === undefined && !isStuck && !choosing.mustRenew) || interruptedTest(before, nodes))
    return { plan, skipped: [] }
  return await chooseAgain(choosing, startedAnew(before, renew()), stuck)
}

/**
 * Chooses as a new run would. The unfinished run goes on with that choice, unless a node that it has finished is taken
 * again and its own change is no longer in doubt.
 */
async function chooseAgain(choosing: Choosing, anew: RunRecord, stuck: ReadonlySet<string>): Promise<Choice> {
  const { runner, store, nodes, ask, signal } = choosing
  const before = store.record
  store.record = anew
  const { skipped, plan: renewed } = await narrow(choosing, await runner.plan(signal))
  if (renewed.refused !== undefined) return { plan: renewed, skipped }
  const chosen = store.record.nodes ?? []
  const finished = new Set([...before.commands].flatMap(([name, command]) => (isFinished(command) ? name : [])))
  const isDown = (node: Node): boolean => finished.has(node.metadata.name) && !hasReadyCondition(node)
  // A finished node that has gone down since counts against `--max-failed` only in a run that has not changed it.
  const isDue =
    ask === undefined || chosen.some((name) => finished.has(name)) || (!!before.options.maxFailed && nodes.some(isDown))
  // A new run would take the finished nodes for sound, and move pods onto them without a trial.
  const isUnsettled =
    hasOpenFailures(before) ||
    nodes.some((node) => finished.has(node.metadata.name) && isClosedByRun(before, idleFacts(node))) ||
    (unprovenNodes(before).length > 0 && chosen.some((name) => !finished.has(name) && !stuck.has(name)))
  const isRenewed = isDue && !isUnsettled
  store.record = isRenewed
    ? { ...store.record, retaken: retakenNodes(before, chosen, stuck) }
    : withFailures({ ...before, nodes: [...new Set([...finished, ...chosen])] }, failuresOf(store.record))
  return {
    plan: await runner.plan(signal),
    skipped: isRenewed ? skipped : skipped.filter(({ node }) => !finished.has(node)),
    isRenewed,
  }
}

/** Returns the node that gets the command again, if a later wave waits for a proof and no due node can bring one. */
function nodeToRepeat(record: RunRecord, plan: RolloutPlan, due: readonly string[]): string[] {
  const stuck = stuckNodes(record, plan)
  const workers = plannedNodes({ ...plan, batches: plan.batches.filter(({ group }) => group !== 'control') })
  const free = workers.filter((name) => !stuck.has(name))
  return record.options.needsProof && !free.some((name) => due.includes(name)) ? free.slice(0, 1) : []
}

/** Chooses those nodes of the plan that need work. A suspect node, or one with an unfinished command, stays chosen and is not asked. */
async function narrow({ runner, store, nodes, ask, signal, repeats }: Choosing, plan: RolloutPlan): Promise<Choice> {
  const { record } = store
  if (plan.refused !== undefined) return { plan, skipped: [] }
  const byName = nodesByName(nodes)
  const now = runner.clock.now()
  const recent = new Set(
    nodes
      .filter((node) => !repeats(node.metadata.name) && hasHadChange(record, node, now))
      .map(({ metadata }) => metadata.name),
  )
  const selected = [...new Set([...nodesOfPlan(plan).filter((name) => !recent.has(name)), ...record.commands.keys()])]
  const isExcluded = ({ metadata: { name, annotations } }: Node): boolean =>
    record.commands.has(name) ||
    isSkipped(record, name) ||
    (record.options.scheduled === true && nodeSaysDoNotDisrupt(annotations))
  const asked = selected
    .flatMap((name) => byName.get(name) ?? [])
    .filter((node) => !isExcluded(node) && !isSuspectOfRun(node))
  const { unneeded = [], unanswered = [] } = (await ask?.(asked)) ?? {}
  const dropped = new Set(unneeded.map(({ node }) => node))
  const due = selected.filter((name) => !dropped.has(name))
  const chosen = [...new Set([...due, ...nodeToRepeat(record, plan, due)])]
  const unproven = leftUnproven(record, nodes).filter((name) => !chosen.includes(name) && !isSkipped(record, name))
  const taken = new Set(plannedNodes(plan).filter((name) => !recent.has(name) && !dropped.has(name)))
  const inheriting = withLeftCordons(record, nodes, taken.difference(new Set(namesOf(unanswered))))
  store.record = withFailures(
    { ...inheriting, nodes: chosen, ...(unproven.length > 0 && { unprovenBefore: unproven }) },
    [
      ...failuresOf(record).filter(([name]) => chosen.includes(name)),
      ...unanswered.map(({ node, why }): [string, Failure] => [node, { why, turn: 'None' }]),
    ],
  )
  return {
    plan:
      inheriting !== record || recent.size + dropped.size + unanswered.length > 0 ? await runner.plan(signal) : plan,
    skipped: unneeded.filter(({ node }) => !chosen.includes(node)),
  }
}
