/**
 * Executes the plan for a NodeOperation. Every action except a finalizer change is guarded against stale caches: the
 * data that it depends on is read again, the planner runs again, and only actions that are in both plans are executed.
 * `freshnessFor` says which data each action needs.
 */

import { Finalizer } from '../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { earliest } from '../../base/earliest.ts'
import { type NodeOperationPlan, planNodeOperation } from '../../core/nodes/cluster/plan-node-operation.ts'
import { Freshness, freshnessFor, freshnessOfEnd } from '../../core/nodes/run/freshness.ts'
import type { NodeAction } from '../../core/nodes/state/action.ts'
import { isMachineAction, isProviderAction, requestKey, takesNodeDown } from '../../core/nodes/state/action.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { addFinalizer, removeFinalizer } from '../../kube/finalizers.ts'
import { requestScope } from '../cluster/provider/machine-requests.ts'
import type { ControllerDeps } from '../deps.ts'
import { actAll, type Executor, isUnguarded, type Unguarded } from './act.ts'
import { confirmResult } from './confirm-view.ts'
import type { Reread } from './observe.ts'
import { freshSubject, type OperationSubject, type OperationView, observeOperation } from './observe.ts'

export interface Execution {
  /** The last plan that was made: its status is the one to write. */
  readonly plan: NodeOperationPlan
  /**
   * The version of the operation that the plan was made from, or the result of adding the finalizer to it. Its
   * resourceVersion is the precondition of the status write.
   */
  readonly operation: NodeOperation
  /** The time until there is more to execute. If undefined, only the plan's own requeue time applies. */
  readonly nextInMs: number | undefined
}

export const AT_ONCE_MS = 10
/** The delay after a plan from fresh reads has confirmed none of the actions planned from the caches. It lets the caches catch up. */
const CATCH_UP_MS = 500

/**
 * Executes the actions of a plan that are due. Returns undefined if the reconcile has to start again, for example
 * because the operation or its cluster is gone.
 */
export async function executeOperation(
  executor: Executor,
  view: OperationView,
  plan: NodeOperationPlan,
): Promise<Execution | undefined> {
  const unguarded = plan.actions.filter(isUnguarded)
  let { operation } = view.observed
  for (const action of unguarded) operation = await finalizer(executor, operation, action)
  if (unguarded.length > 0) return { plan, operation, nextInMs: AT_ONCE_MS }
  const due = plan.actions.filter((action) => waitMs(executor, view, action) === 0)
  if (due.length > 0 || isEnding(view, plan)) return await guarded(executor, view.observed, due)
  return { plan, operation, nextInMs: earliest(...plan.actions.map((action) => waitMs(executor, view, action))) }
}

/** Reports whether the plan ends the operation. An end cannot be undone, so it is confirmed with fresh reads like an action. */
const isEnding = ({ observed: { operation } }: OperationView, { status }: NodeOperationPlan): boolean =>
  !hasEnded(operation) && hasEnded({ ...operation, status })

/** Returns how long an action must still back off. An action that has to wait is skipped before any fresh read is made for it. */
function waitMs(
  { drains, refusals }: Executor,
  { link, observed }: OperationView,
  action: NodeAction,
): number | undefined {
  if (isProviderAction(action)) return link?.requests.waitMs(requestScope(observed.cluster), action)
  if (action.kind === 'EvictPod') return drains.evictionWaitMs(action.pod)
  return action.kind === 'DrainNode' ? drains.waitMs(action.node) : refusals.waitMs(action)
}

async function finalizer({ deps }: Executor, operation: NodeOperation, { kind }: Unguarded): Promise<NodeOperation> {
  if (kind === 'RemoveFinalizer') {
    await removeFinalizer(deps.client, NODE_OPERATIONS, operation, Finalizer.nodeOperation)
    return operation
  }
  const written = await addFinalizer(deps.client, NODE_OPERATIONS, operation, Finalizer.nodeOperation)
  deps.caches.operations.record(written)
  return written
}

/** Identifies an action regardless of its UID and resourceVersion. */
function nameOf(action: NodeAction): string {
  if ('node' in action) return `${action.kind} ${action.node}`
  if (action.kind === 'EvictPod') return `${action.kind} ${action.pod.uid}`
  if (action.kind === 'WritePlaceholder') return `${action.change} ${action.job.metadata.name}`
  if (action.kind === 'RestartDeployment') return `${action.kind} ${action.deployment.uid}`
  return isProviderAction(action) ? `${action.kind} ${requestKey(action)}` : action.kind
}

/**
 * Reads the state afresh, plans again, and executes those due actions that the new plan confirms. One read covers all
 * nodes that the plan stops, because the planner counts them together against the limit of unavailable nodes.
 */
async function guarded(
  executor: Executor,
  subject: OperationSubject,
  due: readonly NodeAction[],
): Promise<Execution | undefined> {
  const { deps } = executor
  const reread = rereadFor(due, subject)
  const fresh = await freshSubject(deps, subject)
  if (fresh === undefined) return undefined
  const first = withPlan(executor, await observeOperation(deps, executor, fresh, reread))
  const isCostly = reread.goingDown.size > 0 && first.view.observed.members.length > MANY_NODES
  const current = isCostly ? await afterBookkeeping(executor, first) : first
  if (current === undefined) return undefined
  const { view, plan } = current
  const { cluster, operation } = view.observed
  const planned = new Set(due.map(nameOf))
  const confirmed = plan.actions.filter(
    (action) => planned.has(nameOf(action)) && freshnessFor(action, cluster) <= reread.freshness,
  )
  if (view.session && !(await executor.drains.confirm({ ...view.observed, session: view.session }))) return undefined
  if (isEnding(view, plan) && !(await mayEnd(deps, view))) return undefined
  // This replica may have lost the leadership during the reads, and provider calls have no precondition that would reject a former leader.
  executor.signal.throwIfAborted()
  await actAll(executor, view, confirmed)
  return { plan, operation, nextInMs: confirmed.length > 0 ? AT_ONCE_MS : CATCH_UP_MS }
}

/**
 * Reports whether the operation's record of gaps is current, as far as can be told. A failed read does not delay the
 * end, because the operation may be ending for just that reason.
 */
async function mayEnd({ clock, log }: ControllerDeps, { session, observed }: OperationView): Promise<boolean> {
  if (!session?.isCurrent() || observed.gaps === undefined) return true
  return await confirmResult(session, clock).catch((err: unknown) => {
    log.warn({ err }, 'the pod cache could not be confirmed before the end of an operation')
    return true
  })
}

interface PlannedView {
  readonly view: OperationView
  readonly plan: NodeOperationPlan
}

const withPlan = ({ deps }: Executor, view: OperationView): PlannedView => ({
  view,
  plan: planNodeOperation(view.observed, deps.clock.now()),
})

/** The number of nodes that fit in one page of a list. Up to this size, listing the nodes again is cheap enough not to avoid. */
const MANY_NODES = 500
/** How long the ManagedCluster's status write may take before the node list that was read ahead of it is too old to use. */
const BOOKKEEPING_MS = 500

/**
 * If the fresh plan only records progress in the cluster's status, writes that status and plans again from the same
 * node list. This is common in a large cluster, where evicted pods recover while the nodes are listed, and it saves a
 * second list before a node is stopped. Returns undefined if the write was too slow for the list to be trusted.
 */
async function afterBookkeeping(executor: Executor, { view, plan }: PlannedView): Promise<PlannedView | undefined> {
  const { deps, signal } = executor
  const [action, ...others] = plan.actions
  const isBookkeeping =
    action?.kind === 'SetCluster' && freshnessFor(action, view.observed.cluster) === Freshness.Machines
  if (!isBookkeeping || others.length > 0) return { view, plan }
  const deadline = deps.clock.monotonic() + BOOKKEEPING_MS
  signal.throwIfAborted()
  await actAll(executor, view, [action])
  const stored = await freshSubject(deps, view.observed)
  if (stored === undefined || deps.clock.monotonic() > deadline) return undefined
  return withPlan(executor, { ...view, observed: { ...view.observed, ...stored } })
}

function rereadFor(actions: readonly NodeAction[], { cluster, operation }: OperationSubject): Reread {
  const needed = actions.map((action) => freshnessFor(action, cluster))
  return {
    freshness: needed.sort().at(-1) ?? freshnessOfEnd(cluster, operation),
    evicts: actions.some(({ kind }) => kind === 'DrainNode' || kind === 'EvictPod'),
    goingDown: new Set(
      actions
        .filter(isMachineAction)
        .filter(takesNodeDown)
        .map(({ node }) => node),
    ),
  }
}
