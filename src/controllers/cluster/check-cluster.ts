/** Observes a cluster for `kobe node check`. It only lists objects, and needs neither a ManagedCluster nor a provider. */

import { DAEMON_SETS } from '../../api/builtin/apps.ts'
import { NODES } from '../../api/builtin/node.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../api/builtin/policy.ts'
import { withManagedClusterDefaults } from '../../api/v1alpha1/defaults.ts'
import type { NodeSelector } from '../../api/v1alpha1/managed-cluster.ts'
import { lastAttempts } from '../../core/drain/last-attempts.ts'
import { NODE_GROUPS } from '../../core/maintain/record/run-objects.ts'
import { workloadOf } from '../../core/nodes/limits/workload.ts'
import { type ClusterCheck, checkCluster } from '../../core/nodes/preview/cluster-check.ts'
import type { Predicting } from '../../core/nodes/preview/predict-batches.ts'
import type { MachineFacts } from '../../core/nodes/provider-facts.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { listInPages } from '../../kube/list-in-pages.ts'
import { groupMembers } from './members.ts'
import { planInSlices } from './plan-progress.ts'
import { createSchedulingReader } from './read-scheduling.ts'
import { trimNode } from './trim.ts'
import { createPodTrimmer } from './trim-pod.ts'

/**
 * Lists a cluster's objects and reports what would block a rolling restart of the given node groups.
 * @throws KubeError if the nodes, pods, PodDisruptionBudgets or DaemonSets cannot be listed
 */
export async function checkWorkers(
  client: KubeClient,
  clock: Clock,
  { groups = ['workers'], selector }: { groups?: readonly string[]; selector?: NodeSelector | undefined } = {},
  say?: (text: string) => void,
): Promise<ClusterCheck> {
  const [nodes, pods, budgets, daemonSets] = await Promise.all([
    listInPages(client, NODES, trimNode, { slim: true }),
    listInPages(client, PODS, createPodTrimmer(), { slim: true }),
    listInPages(client, DISRUPTION_BUDGETS, (budget) => budget),
    listInPages(client, DAEMON_SETS, (set) => set),
  ])
  const reader = createSchedulingReader({ client, clock, watch: () => () => undefined })
  const listed = await reader.all(pods, { fresh: true, isHeld: false, onlyChecks: true })
  const scheduling = { ...listed, nodes, pods, budgets, daemonSets }
  const cluster = withManagedClusterDefaults({
    metadata: { name: 'check', uid: 'check' },
    spec: {
      connection: { inCluster: true },
      // A placeholder command avoids findings about the default reboot command. The check does not know how the user
      // would restart the nodes.
      provider: { type: 'reboot', reboot: { command: ['reboot'] } },
      nodeGroups: NODE_GROUPS.filter(({ name }) => groups.includes(name)),
    },
  })
  // Every machine is declared a worker here. `groupMembers` corrects the type of a Node that has a control plane role.
  const machines = nodes.map(
    ({ metadata: { name } }): MachineFacts => ({
      id: name,
      name,
      nodeName: name,
      type: 'worker',
      state: 'Running',
      settings: {},
    }),
  )
  const podsByNode = Map.groupBy(pods, ({ spec }) => spec?.nodeName)
  const runsEtcd = (node: string): boolean =>
    podsByNode.get(node)?.some(({ metadata }) => metadata.name === `etcd-${node}`) === true
  const now = clock.now()
  const { members, ungrouped } = groupMembers(cluster, { machines, nodes, runsEtcd, now })
  const check = (progress: Predicting['progress']) =>
    checkCluster(
      {
        cluster,
        ungrouped,
        nodesKnown: true,
        machinesKnown: true,
        etcd: undefined,
        health: [],
        freezes: [],
        members: members.map((one) => ({
          ...one,
          workload: workloadOf(cluster.spec, podsByNode.get(one.name) ?? [], {
            isInBatch: false,
            now,
            lastAttempts: lastAttempts(scheduling),
          }),
        })),
        serving: new Set(),
        capabilities: { restart: false, reboot: true, replace: false, changes: new Set() },
        scheduling,
      },
      // A restart skips nodes created after its start. The cluster's clock may be ahead of ours, so the simulated restart
      // starts no earlier than the creation of the newest Node.
      Math.max(now, ...nodes.map(({ metadata }) => Date.parse(metadata.creationTimestamp ?? '') || 0)),
      selector,
      progress,
    )
  return await planInSlices(clock, check, say)
}
