/**
 * Adds to the plan of any operation the hooks that are not part of a node's own steps. The first case that applies
 * decides:
 *
 * 1. Before the operation's first change, the checks of an upgrade and the BeforeOperation hooks run.
 * 2. After a batch or the operation, the remaining Jobs are ended or awaited, and the pending AfterNode hooks run.
 * 3. Before a batch takes an untouched node, or the operation succeeds, the AfterNode hooks that failed earlier run
 *    again.
 * 4. Before the first change to a node, its AfterNode hooks are recorded as pending, so that a crash cannot lose them.
 *
 * A node of the batch is not uncordoned while a hook is known to be running for it.
 */

import { formatTimestamp } from '../../../api/timestamp.ts'
import type { BatchNode, ManagedClusterStatus, OperationLock } from '../../../api/v1alpha1/managed-cluster.ts'
import type { Hook } from '../../../api/v1alpha1/node-jobs.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { isOver } from '../../node-jobs/job-progress.ts'
import type { HookJob } from '../hook-facts.ts'
import { isRolledBack, isUndoing } from '../limits/repair.ts'
import type { NodeAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { setCluster, setLock } from '../state/held-cluster.ts'
import { hookNamespaces, hooksOf, hooksToRetry, isForGroup, owedHooks, READ_ONLY_ANNOTATION } from '../state/hooks.ts'
import { notInService } from '../state/ledger.ts'
import { isAutomatic } from '../state/operation.ts'
import { fail, fitStatus } from '../state/outcome.ts'
import { howToAccept } from '../state/overrides.ts'
import type { Problem } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { instead, report, type Step } from '../state/step.ts'
import { truncate } from '../state/step-view.ts'
import { bounded } from '../state/stored-lists.ts'
import { withFailure } from './auto-freeze.ts'
import {
  canRunJobs,
  checkTasks,
  hooksAfterTurns,
  hooksFor,
  hookTask,
  nextTask,
  openHooks,
  retryTasks,
  type Task,
  tasksOf,
} from './hook-steps.ts'

/** The interval at which an operation polls its Jobs, because it does not watch them. */
const JOB_POLL_MS = 1_000

export function withHooks(facts: RunFacts, planned: Step): Step {
  if (hookNamespaces(facts).length === 0 && facts.lock.afterNode === undefined) return planned
  const step =
    beforeOperation(facts, planned) ??
    afterBatch(facts, planned) ??
    retryFailed(facts, planned) ??
    owe(facts, planned) ??
    awaitingJobs(facts, afterTurns(facts, planned))
  const { actions = [], wakeAt = [] } = step
  const due = actions.flatMap((action) => dueFor(facts, action))
  const waits = step.reason === NodeReason.RunningHook || actions.some((action) => !due.includes(action))
  return { ...step, actions: due, wakeAt: waits ? [...wakeAt, facts.now + JOB_POLL_MS] : wakeAt }
}

function dueFor(facts: RunFacts, action: NodeAction): NodeAction[] {
  const { hookJobs, hookJobsError } = facts.observed
  if (action.kind === 'CreateJob') return hookJobs?.has(action.job.metadata.name ?? '') === false ? [action] : []
  if (action.kind !== 'ReleaseNode' || !facts.entries.has(action.node)) return [action]
  if (hookJobs === undefined && hookJobsError === undefined) return []
  const busy = unfinishedJobs(facts).filter(({ node }) => node === action.node)
  return busy.length === 0 ? [action] : withdraw(busy)
}

const describeWait = ({ node, message, timesOutAt, metadata }: HookJob): string =>
  `${node}: a hook ${message}${timesOutAt && metadata ? `; it is waited for until ${formatTimestamp(timesOutAt)}, or until you run \`kubectl delete job -n ${metadata.namespace} ${metadata.name}\`` : ''}`

/** Adds a message to the step if a node's uncordon has to wait for a running hook. */
function awaitingJobs(facts: RunFacts, step: Step): Step {
  const isReleased = ({ node }: HookJob): boolean =>
    step.actions?.some((one) => one.kind === 'ReleaseNode' && one.node === node) === true
  const job = unfinishedJobs(facts).find(
    (one) => one.state === 'Running' && facts.entries.has(one.node) && isReleased(one),
  )
  if (job === undefined) return step
  const message = describeWait(job)
  const nodes = step.nodes?.map((node) => (node.name === job.node ? { ...node, message: truncate(message) } : node))
  return { ...step, ...report(NodeReason.RunningHook, message), ...(nodes && { nodes }) }
}

/** Treats a read-only Job as Pending, because it can be deleted at any time, like a Job that has not started. */
const asWithdrawable = (job: HookJob): HookJob =>
  job.metadata?.annotations?.[READ_ONLY_ANNOTATION] === undefined ? job : { ...job, state: 'Pending' }

const unfinishedJobs = ({ observed }: RunFacts): HookJob[] =>
  [...(observed.hookJobs?.values() ?? [])].filter((job) => !isOver(job)).map(asWithdrawable)

/**
 * Returns the actions that delete the Jobs that have not started, because they could otherwise start at any later time.
 * A running Job is waited for instead, up to its timeout.
 */
const withdraw = (jobs: readonly HookJob[]): NodeAction[] =>
  jobs.flatMap(({ state, metadata }) => (state === 'Running' || !metadata ? [] : { kind: 'DeleteJob', metadata }))

const running = (message: string, actions: readonly NodeAction[]): Step => ({
  ...report(NodeReason.RunningHook, message),
  actions,
})

/**
 * Returns true if the action is a change that the BeforeOperation hooks must precede. Uncordoning a node that an
 * earlier operation left behind does not count.
 */
const isChange = (action: NodeAction): boolean =>
  action.kind === 'SetCluster'
    ? action.status.operation?.batch !== undefined
    : action.kind !== 'ReleaseNode' && action.kind !== 'CreateFreeze'

function beforeOperation(facts: RunFacts, { actions = [] }: Step): Step | undefined {
  const { lock, observed } = facts
  if ((lock.batch ?? lock.batches ?? lock.outcome) !== undefined) return undefined
  if (isCancelled(observed) || !actions.some(isChange)) return undefined
  const hooks = hooksOf(facts).filter(({ when }) => when === 'BeforeOperation')
  return [...checkTasks(facts).map((task) => runFirst(facts, task)), ...hooks.map((hook) => runOnce(facts, hook))].find(
    (step) => step !== undefined,
  )
}

function runOnce(facts: RunFacts, hook: Hook): Step | undefined {
  const { observed, spec } = facts
  const host = observed.members.find((member) => canRunJobs(member) && isForGroup(spec, hook, member.group))
  if (host === undefined)
    return fail(facts, { reason: NodeReason.HookFailed, message: `hook ${hook.name} has no Ready node in its groups` })
  return runFirst(facts, hookTask(facts, hook, host.name))
}

function runFirst(facts: RunFacts, task: Task): Step | undefined {
  const next = nextTask(facts, [task])
  if (next === undefined) return undefined
  const node = facts.observed.hookJobs?.get(task.name)?.node ?? task.node
  return 'failure' in next ? fail(facts, onNode(node, next.failure)) : running(`${node}: ${next.waits}`, [next.action])
}

const onNode = (node: string, problem: Problem): Problem => ({ ...problem, message: `${node}: ${problem.message}` })

function afterBatch(facts: RunFacts, planned: Step): Step | undefined {
  const { batch, batches, outcome, freeze } = facts.lock
  // Once there is an outcome, the hooks wait until the plan sets the final phase, which it does only after the nodes are uncordoned.
  const isDue = outcome === undefined ? batch === undefined && batches !== undefined : planned.phase === outcome.phase
  const step = isDue && facts.observed.nodesKnown ? afterNodes(facts) : undefined
  if (step === undefined || freeze === undefined || outcome !== undefined) return step
  // The steps of a freeze go first, so that the freeze and its alert do not wait for hooks.
  if (planned.actions?.length) return planned
  return { ...planned, actions: step.actions ?? [], wakeAt: [facts.now + JOB_POLL_MS] }
}

/** Runs the AfterNode hooks of the nodes that have left a window. A failure closes the window, and is stored after it. */
function afterTurns(facts: RunFacts, planned: Step): Step {
  const { actions = [] } = planned
  const hooks =
    owedHooks(facts).length > 0 || actions.some(({ kind }) => kind === 'SetCluster') ? [] : hooksAfterTurns(facts)
  const passed = hooks.flatMap(({ name, next }) => (next === undefined ? name : []))
  const afterNode = bounded((facts.lock.afterNode ?? []).filter(({ name }) => !passed.includes(name)))
  if (passed.length > 0)
    return instead(planned, [setLock(facts.observed.cluster, omitUndefined({ ...facts.lock, afterNode }))])
  return {
    ...planned,
    actions: [...actions, ...hooks.flatMap(({ next }) => (next && 'action' in next ? next.action : []))],
  }
}

interface NodeTasks {
  readonly node: string
  readonly tasks: readonly Task[]
}

const failedEarlier = (facts: RunFacts): NodeTasks[] =>
  hooksToRetry(facts).map((owed) => ({ node: owed.name, tasks: retryTasks(facts, owed) }))

function afterNodes(facts: RunFacts): Step | undefined {
  const { lock, observed } = facts
  const owed = (lock.afterNode ?? []).map((node) => ({ node: node.name, tasks: tasksOf(facts, 'AfterNode', node) }))
  if (hookNamespaces(facts).length > 0 && (observed.hookJobs ?? observed.hookJobsError) === undefined)
    return running('waiting to read the Jobs of the hooks', [])
  const due = [...owed, ...(lock.outcome === undefined ? failedEarlier(facts) : [])]
  const own = new Set(due.flatMap(({ tasks }) => tasks.map(({ name }) => name)))
  const earlier = unfinishedJobs(facts).filter(({ metadata }) => !own.has(metadata?.name ?? ''))
  if (earlier[0] !== undefined) return running(describeWait(earlier[0]), withdraw(earlier))
  return owed.length === 0 ? undefined : runAll(facts, owed)
}

/**
 * Returns a step that reruns the AfterNode hooks that failed earlier, before a batch takes an untouched node or the
 * operation succeeds. Repairs and rollbacks do not wait for these hooks, and neither does a node whose own hooks are
 * about to run again. An automatic operation may succeed without them.
 */
function retryFailed(facts: RunFacts, { actions = [] }: Step): Step | undefined {
  const { lock, observed, byName } = facts
  const owed = failedEarlier(facts)
  const next = actions.find((action) => action.kind === 'SetCluster')?.status.operation
  if (owed.length === 0 || next === undefined || (lock.batch ?? lock.outcome ?? lock.freeze) !== undefined)
    return undefined
  const isUntouched = ({ name }: BatchNode): boolean => {
    const member = byName.get(name)
    if (member === undefined || owed.some(({ node }) => node === name)) return false
    return (
      notInService(observed, member) === undefined && member.node?.mark === undefined && !isRolledBack(facts, member)
    )
  }
  const succeeds = next.outcome?.phase === 'Succeeded' && !isAutomatic(observed.operation) && !isUndoing(facts)
  return succeeds || next.batch?.nodes.some(isUntouched) ? runAll(facts, owed) : undefined
}

function runAll(facts: RunFacts, nodes: readonly NodeTasks[]): Step {
  const open = nodes.flatMap((one) => {
    const next = nextTask(facts, one.tasks)
    return next === undefined ? [] : { ...one, ...next }
  })
  const waiting = open.filter((one) => 'action' in one)
  const failures = open.filter((one) => 'failure' in one)
  if (waiting[0] === undefined) return settle(facts, nodes, failures)
  const job = isCancelled(facts.observed) ? unfinishedJobs(facts).find(({ state }) => state === 'Running') : undefined
  return running(
    job ? describeWait(job) : `${waiting[0].node}: ${waiting[0].waits}`,
    waiting.map(({ action }) => action),
  )
}

/**
 * Stores the result of the nodes' AfterNode hooks. Failed hooks are kept in the cluster's `status.owedHooks`, so that a
 * later operation retries them.
 */
function settle(
  facts: RunFacts,
  nodes: readonly NodeTasks[],
  failures: readonly (NodeTasks & { failure: Problem })[],
): Step {
  const { afterNode: _settled, ...lock } = facts.lock
  const { cluster } = facts.observed
  const owed = [
    ...owedHooks(facts).filter(({ name }) => !nodes.some(({ node }) => node === name)),
    ...failures.map(({ node, tasks }) => ({
      name: node,
      hooks: openHooks(facts, tasks),
      operation: lock.uid,
      since: lock.startedAt,
    })),
  ]
  const store = (operation: OperationLock): NodeAction[] => [
    setCluster(
      cluster,
      omitUndefined<ManagedClusterStatus>({ ...cluster.status, owedHooks: bounded(owed), operation }),
    ),
  ]
  if (failures.length === 0) return running('the hooks of the batch have succeeded', store(lock))
  const causes = failures.map(({ node, failure }) => onNode(node, failure).message).join('; ')
  const isRepeated = facts.lock.afterNode === undefined
  const message = fitStatus(isRepeated ? `${causes}; it has failed before: repair it, or ${howToAccept(owed)}` : causes)
  const problem = { reason: NodeReason.HookFailed, message }
  return { ...report(problem.reason, message, 'Warning'), actions: store(stopped({ ...facts, lock }, problem)) }
}

/**
 * Returns the lock with a hook's failure recorded, which freezes a rotation and fails any other operation. If the
 * operation had already failed, the earlier reason is kept.
 */
function stopped(facts: RunFacts, problem: Problem): OperationLock {
  const { lock } = facts
  const { outcome, freeze } = lock
  if (outcome === undefined && facts.profile.freezes) return freeze === undefined ? withFailure(facts, problem) : lock
  const first = outcome?.phase === 'Failed' ? outcome : { reason: problem.reason }
  const message = outcome === undefined ? problem.message : fitStatus(`${outcome.message}; then ${problem.message}`)
  return { ...lock, outcome: { ...first, phase: 'Failed', message } }
}

const touches = (action: NodeAction, name: string): boolean =>
  'node' in action &&
  action.node === name &&
  !(action.kind === 'CreateJob' && action.changesNothing) &&
  action.kind !== 'ReleaseNode'

function owe(facts: RunFacts, step: Step): Step | undefined {
  const { lock, observed, entries, byName } = facts
  const { afterNode = [] } = lock
  const { actions = [] } = step
  const added = [...entries.keys()].flatMap((name) => {
    const group = byName.get(name)?.group
    if (group === undefined || afterNode.some((owed) => owed.name === name)) return []
    return hooksFor(facts, 'AfterNode', group).length > 0 && actions.some((one) => touches(one, name))
      ? { name, group }
      : []
  })
  if (added.length === 0 || lock.outcome !== undefined) return undefined
  return {
    ...step,
    notes: [],
    actions: [setLock(observed.cluster, { ...lock, afterNode: [...afterNode, ...added] })],
  }
}
