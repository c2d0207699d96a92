/** Gathers the input of `planRotation`. */

import type { ConfigMap } from '../../api/builtin/core.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../api/v1alpha1/resources.ts'
import type { RotationObserved } from '../../core/nodes/rotation/model.ts'
import { parseRotateTrigger } from '../../core/nodes/rotation/parse-trigger.ts'
import { hasPolicy } from '../../core/nodes/rotation/plan-policy.ts'
import { pendingTriggers } from '../../core/nodes/rotation/plan-triggers.ts'
import { storedFleetState } from '../../core/nodes/schedule/fleet-limit.ts'
import { fleetFacts } from '../../core/nodes/schedule/waves.ts'
import { freezesFor } from '../../core/nodes/state/freeze.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { checkRotation } from '../cluster/insight.ts'
import { capabilitiesOf, observeCluster } from '../cluster/observe-cluster.ts'
import { operationsOf } from '../cluster/operations-of.ts'
import type { ControllerDeps } from '../deps.ts'
import { readTriggers } from './read-triggers.ts'

/**
 * The placeholder facts for a cluster without `spec.policy`. Its plan does not depend on nodes or machines, so they are
 * not read, and a hanging provider cannot delay the status of a freeze.
 */
const UNOBSERVED = {
  members: [],
  ungrouped: [],
  nodesKnown: false,
  machinesKnown: false,
  etcd: undefined,
  serving: new Set<string>(),
  health: [],
  capabilities: { restart: false, replace: false, changes: new Set<never>() },
}

export const observeCached = async (deps: ControllerDeps, cluster: ManagedCluster): Promise<RotationObserved> =>
  observe(deps, cluster, operationsOf(deps, cluster.metadata), await readTriggers(deps, cluster))

/** Reads the cluster, its operations and its triggers from the API server. Returns undefined if the cluster is gone. */
export async function observeFresh(
  deps: ControllerDeps,
  cached: ManagedCluster,
): Promise<RotationObserved | undefined> {
  const { client } = deps
  const { name, namespace = '' } = cached.metadata
  const cluster = await getIfPresent(client, MANAGED_CLUSTERS, refOf(cached))
  if (cluster === undefined) return undefined
  const [{ items }, triggers] = await Promise.all([
    client.list(NODE_OPERATIONS, { namespace }),
    readTriggers(deps, cluster, { fresh: true }),
  ])
  const observed = await observe(
    deps,
    cluster,
    items.filter(({ spec }) => spec.clusterRef.name === name),
    triggers,
  )
  if (storedFleetState(cluster) !== 'Starting') return observed
  // IMPORTANT: the fleet's other clusters are read from the API server, and only after this cluster's `Starting` state
  // was stored. Otherwise two clusters could start at once.
  const clusters = await client.list(MANAGED_CLUSTERS, { namespace })
  return { ...observed, ...fleetFacts(cluster, clusters.items, triggers) }
}

/** Adds the result of checking the newest pending rotate trigger. This is a separate step because it costs provider calls. */
export async function withTriggerCheck(deps: ControllerDeps, observed: RotationObserved): Promise<RotationObserved> {
  const parsed = observed.triggers[0] && parseRotateTrigger(observed.triggers[0])
  if (parsed === undefined || 'error' in parsed) return observed
  return { ...observed, triggerCheck: await checkRotation(deps, observed.cluster, parsed.request) }
}

async function observe(
  deps: ControllerDeps,
  cluster: ManagedCluster,
  operations: readonly NodeOperation[],
  triggers: readonly ConfigMap[],
): Promise<RotationObserved> {
  const seen = hasPolicy(cluster) ? await observeCluster(deps, cluster) : undefined
  return {
    ...(seen === undefined ? UNOBSERVED : { ...seen.facts, capabilities: capabilitiesOf(seen) }),
    cluster,
    operations,
    freezes: freezesFor(cluster, triggers),
    triggers: pendingTriggers(cluster, triggers),
    ...fleetFacts(cluster, deps.caches.clusters.list(), triggers),
  }
}
