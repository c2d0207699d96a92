/** Sends the actions of a plan that fresh reads have confirmed to the clusters and the provider. */

import { NODES } from '../../api/builtin/node.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import { assertNever } from '../../base/assert-never.ts'
import type { NodeAction } from '../../core/nodes/state/action.ts'
import { isProviderAction, type NodeWrite } from '../../core/nodes/state/action.ts'
import { renderFreeze } from '../../core/nodes/state/freeze.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import { deleteJob } from '../../kube/jobs.ts'
import { mapConcurrently } from '../../kube/map-concurrently.ts'
import { applyTrigger } from '../../kube/triggers.ts'
import { patchStatus } from '../../kube/write-status.ts'
import { holdCluster } from '../cluster/finalizer.ts'
import { forgetHistory } from '../cluster/history.ts'
import { marksOf, renderMark } from '../cluster/node-mark.ts'
import { requestScope } from '../cluster/provider/machine-requests.ts'
import type { ClusterSession } from '../cluster/sessions.ts'
import { changeOf, type NodeChange, patchNode } from '../cluster/write-node.ts'
import type { ControllerDeps } from '../deps.ts'
import { callProvider } from './call-provider.ts'
import type { OperationView, RunMemory } from './observe.ts'
import { restartDeployment } from './restart-deployment.ts'

export interface Executor extends RunMemory {
  readonly deps: ControllerDeps
  /** Aborts when this replica stops leading. */
  readonly signal: AbortSignal
}

export type Unguarded = Extract<NodeAction, { kind: 'AddFinalizer' | 'RemoveFinalizer' }>
type Guarded = Exclude<NodeAction, Unguarded>

export const isUnguarded = (action: NodeAction): action is Unguarded =>
  action.kind === 'AddFinalizer' || action.kind === 'RemoveFinalizer'

/** The most writes to the cluster that are in flight at a time. */
const MAX_CONCURRENT_WRITES = 50

/**
 * Executes actions concurrently, so that nodes do not wait for each other. The first error is thrown after all actions that have begun
 * have finished. The writes that still wait are then dropped, because an API server that hangs would make each of them time out.
 */
export async function actAll(executor: Executor, view: OperationView, actions: readonly NodeAction[]): Promise<void> {
  const toDrain = actions.filter((action) => action.kind === 'DrainNode')
  const others = actions.filter((action) => action.kind !== 'DrainNode' && !isUnguarded(action))
  // A provider call must not wait in a queue, because the reads that have confirmed it would age meanwhile.
  const limit = others.some(isProviderAction) ? others.length : MAX_CONCURRENT_WRITES
  const errors: unknown[] = []
  const [drained] = await Promise.allSettled([
    toDrain.length > 0 && executor.drains.run({ ...view.observed, session: sessionOf(view) }, toDrain),
    mapConcurrently(others, limit, async (action) => {
      if (errors.length > 0 || executor.signal.aborted) return
      await act(executor, view, action).catch((error: unknown) => errors.push(error))
    }),
  ])
  if (drained.status === 'rejected') throw drained.reason
  if (errors.length > 0) throw errors[0]
}

async function act(executor: Executor, view: OperationView, action: Exclude<Guarded, Of<'DrainNode'>>): Promise<void> {
  const { link, target, observed } = view
  if (isProviderAction(action))
    return await link?.requests.send(requestScope(observed.cluster), action, () =>
      callProvider(link.provider, target, action),
    )
  switch (action.kind) {
    case 'SetCluster':
      return await setCluster(executor, view, action)
    case 'MarkNode':
      return await writeNode(executor, view, action, { annotations: renderMark(observed, action.bootId) })
    case 'CordonNode':
    case 'GuardNode':
    case 'ReleaseNode':
    case 'LabelNode':
    case 'CarryOver':
    case 'SuspectNode':
      // Cordoning restarts the node's drain. If someone uncordoned the node meanwhile, pods that arrived since must not
      // be mistaken for evicted pods that came back.
      if (action.kind === 'CordonNode') executor.drains.forget(action.node)
      return await writeNode(
        executor,
        view,
        action,
        changeOf(marksOf(observed.cluster), action, executor.deps.clock.now()),
      )
    case 'EvictPod':
      return await executor.drains.evict({ ...observed, session: sessionOf(view) }, action.pod)
    case 'RestartDeployment':
      return await restartDeployment(sessionOf(view).client, action)
    case 'CreateJob':
      return await executor.hookJobs.create(sessionOf(view), action)
    case 'DeleteJob':
      return await deleteJob(sessionOf(view).client, action)
    case 'WritePlaceholder':
      return await executor.placeholders.write(sessionOf(view).client, action)
    case 'CreateFreeze':
      await applyTrigger(executor.deps.client, renderFreeze(observed.cluster, action))
      return
    case 'DeleteNode':
      return await deleteNode(view, action)
    case 'DeleteCluster':
      return await deleteCluster(executor.deps, view, action)
    default:
      return assertNever(action)
  }
}

type Of<K extends NodeAction['kind']> = Extract<NodeAction, { kind: K }>

const writeNode = (
  { refusals }: Executor,
  view: OperationView,
  action: NodeWrite | Of<'MarkNode'>,
  change: NodeChange,
): Promise<void> => refusals.send(action, () => patchNode(sessionOf(view), action, change))

async function setCluster({ deps }: Executor, { observed }: OperationView, action: Of<'SetCluster'>): Promise<void> {
  // IMPORTANT: the cluster gets its finalizer before an operation is recorded in its status, so that deleting the
  // cluster always cleans up the nodes that the operation has changed.
  const cluster = action.status.operation === undefined ? observed.cluster : await holdCluster(deps, observed.cluster)
  await patchStatus(deps.client, deps.caches.clusters, cluster, action.status)
}

/** Deletes the ManagedCluster and its ended operations. The Destroy operation stays as a record. */
async function deleteCluster(
  deps: ControllerDeps,
  { observed }: OperationView,
  action: Of<'DeleteCluster'>,
): Promise<void> {
  const { cluster, operation } = observed
  await forgetHistory(deps, operation)
  const { uid } = cluster.metadata
  const preconditions = { uid, resourceVersion: action.resourceVersion }
  await deps.client.delete(MANAGED_CLUSTERS, refOf(cluster), preconditions)
}

async function deleteNode(view: OperationView, { node, uid, resourceVersion }: Of<'DeleteNode'>): Promise<void> {
  // The Node may already be gone, because a cloud controller manager also deletes the Nodes of terminated machines.
  await ignoreNotFound(sessionOf(view).client.delete(NODES, { name: node }, { uid, resourceVersion }))
}

function sessionOf({ session, target }: OperationView): ClusterSession {
  if (session !== undefined) return session
  throw new TypeError(`cluster ${target.name}: a plan asked for something of nodes that nobody could read`)
}
