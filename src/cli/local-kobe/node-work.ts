/**
 * Lists the registered clusters and unfinished node operations of a `kobe up`, so that a stop or start can tell the
 * user what it abandons or resumes.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { OperationPhase } from '../../api/v1alpha1/node-phases.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import { plural } from '../../base/plural.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { ignoreNotFound } from '../../kube/get-if-present.ts'
import type { NodeWork, UnfinishedOperation } from './settings.ts'

interface Caches {
  readonly clusters: Informer<ManagedCluster>
  readonly operations: Informer<NodeOperation>
}

function nodeWorkOf(clusters: readonly ManagedCluster[], operations: readonly NodeOperation[]): NodeWork {
  return {
    clusters: clusters.map(({ metadata }) => metadata.name).sort(),
    operations: operations
      .filter((operation) => !hasEnded(operation))
      .map(({ metadata, spec, status }) => ({
        name: metadata.name,
        type: spec.type,
        cluster: spec.clusterRef.name,
        phase: status?.phase ?? OperationPhase.Pending,
        nodes: (status?.nodes ?? []).filter(({ step }) => step !== 'Skipped').map(({ name, step }) => ({ name, step })),
      })),
  }
}

export async function readNodeWork(client: KubeClient, namespace: string): Promise<NodeWork> {
  // A 404 counts as an empty list, because a new host has no CRDs yet.
  const [clusters, operations] = await Promise.all([
    ignoreNotFound(client.list(MANAGED_CLUSTERS, { namespace })),
    ignoreNotFound(client.list(NODE_OPERATIONS, { namespace })),
  ])
  return nodeWorkOf(clusters?.items ?? [], operations?.items ?? [])
}

export const cachedNodeWork = ({ clusters, operations }: Caches): NodeWork =>
  nodeWorkOf(clusters.list(), operations.list())

/**
 * Calls `onChange` with the registered clusters and unfinished operations, once now and after each change. Returns a
 * function that stops the calls.
 */
export function followNodeWork(caches: Caches, onChange: (work: NodeWork) => void): () => void {
  let last: NodeWork | undefined
  const check = (): void => {
    const work = cachedNodeWork(caches)
    if (!isDeepStrictEqual(work, last)) onChange(work)
    last = work
  }
  const stops = [caches.clusters.on(check), caches.operations.on(check)]
  check()
  return () => {
    for (const stop of stops) stop()
  }
}

/**
 * Returns the lines of a message that lists the operations, or no lines if there are none. `sentence` builds the
 * heading from the count, such as "2 unfinished node operations".
 */
export function describeOperations(
  operations: readonly UnfinishedOperation[],
  sentence: (count: string) => string,
  ...advice: string[]
): string[] {
  if (operations.length === 0) return []
  const lines = operations.map(({ type, name, cluster, phase, nodes }) => {
    const where = nodes.map((node) => `${node.name} (${node.step})`).join(', ') || 'no node is in progress'
    return `  ${type} ${name} of cluster ${cluster}, ${phase}: ${where}`
  })
  return [`${sentence(plural(operations.length, 'unfinished node operation'))}:`, ...lines, ...advice]
}

/**
 * Returns the lines of a warning about the node operations that stopping Kobe interrupts. If `isDiscarded`, the state
 * is deleted too, and the warning also names the clusters that are unregistered.
 */
export function describeStop({ clusters, operations }: NodeWork, isDiscarded: boolean): string[] {
  const cancel = 'To end an operation cleanly, run `kobe node cancel <cluster> --wait` while Kobe runs.'
  if (!isDiscarded) {
    const meanwhile = 'Until Kobe runs again, these nodes may stay cordoned or switched off.'
    return describeOperations(operations, (count) => `Stopping Kobe interrupts ${count}`, meanwhile, cancel)
  }
  const forever = 'Nothing will uncordon or start these nodes, or remove the taints and labels that Kobe has set.'
  const registered = `Discarding the state unregisters ${plural(clusters.length, 'cluster')}, with any stored credentials: ${clusters.join(', ')}`
  return [
    ...describeOperations(operations, (count) => `Discarding the state abandons ${count}`, forever, cancel),
    ...(clusters.length > 0 ? [registered] : []),
  ]
}

/**
 * Cancels the unfinished node operations if `--cancel-operations` is given. Returns the lines of a message that lists
 * them as cancelled or resumed. Call it before the operator starts, because the operator resumes operations at once.
 */
export async function settleOperations(
  client: KubeClient,
  { namespace, cancelOperations }: { readonly namespace: string; readonly cancelOperations: boolean },
): Promise<string[]> {
  const { operations } = await readNodeWork(client, namespace)
  if (!cancelOperations)
    return describeOperations(operations, (count) => `Kobe resumes ${count}`, '`kobe node cancel <cluster>` ends one.')
  for (const { name } of operations)
    await client.patch(NODE_OPERATIONS, { namespace, name }, { type: 'merge', body: { spec: { cancel: true } } })
  return describeOperations(operations, (count) => `Kobe cancels ${count}, after the nodes in progress`)
}
