/**
 * Runs as Kobe's process in the container of a member with `workloads: containers`. It starts a control plane and the
 * nodes' programs, and provides DNS, volumes, load balancers, metrics, NetworkPolicies and image loading. A failed part
 * of the control node is not restarted; the container exits instead.
 */

import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { findCondition } from '../../../api/builtin/common.ts'
import { NODES, type Node } from '../../../api/builtin/node.ts'
import { NODE_API } from '../../../api/node-api.ts'
import { createResponder } from '../../../embedded-kubernetes/cluster-dns/responder.ts'
import { serveDns } from '../../../embedded-kubernetes/cluster-dns/server.ts'
import { type HostDns, readHostDns } from '../../../embedded-kubernetes/cluster-dns/upstream.ts'
import { zoneOf } from '../../../embedded-kubernetes/cluster-dns/zone.ts'
import type { ManagerDeps } from '../../../embedded-kubernetes/workload-controllers/engine/deps.ts'
import { createLoadBalancerController } from '../../../embedded-kubernetes/workload-controllers/load-balancer/controller.ts'
import { createManager } from '../../../embedded-kubernetes/workload-controllers/manager.ts'
import { createKubeClient } from '../../../kube/client/kube-client.ts'
import { METRICS_ROOT } from '../../../kube/metrics-routes.ts'
import type { NodeStart } from '../records/node-link.ts'
import { CLUSTER_DOMAIN, type Cluster, prepareCluster, untilStarted } from './cluster.ts'
import { createFirstObjects } from './first-objects.ts'
import { JobReview } from './job-review.ts'
import { reportAwaited, serveLink } from './link.ts'
import { fail, log } from './log.ts'
import { kubeletMetrics } from './metrics.ts'
import { NetworkPolicies } from './network-policies/network-policies.ts'
import { warnThroughWebhook } from './network-policies/warning.ts'
import { serveOwnApis } from './own-apis.ts'
import { CONTROL_ROLE, startNodePrograms } from './programs.ts'
import { loadBalancerAddress } from './service-range.ts'
import { startUpstream } from './upstream-control-plane.ts'
import { Drills } from './workers/drills.ts'
import { serveDelayed } from './workers/endpoint-delay.ts'
import { Worker } from './workers/worker.ts'

async function startNode(settings: NodeStart): Promise<void> {
  for (const [path, text] of Object.entries(settings.files)) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text, { mode: 0o600 })
  }
  reportAwaited('the control plane')
  const cluster = await prepareCluster(settings)
  const { control, machines } = cluster
  let onCrash: (worker: string, cause: string) => void = (worker, cause) => fail(`${worker} did not start: ${cause}`)
  const workers = new Map(
    cluster.workers.map((one) => [one.name, new Worker(one, control.address, (cause) => onCrash(one.name, cause))]),
  )
  const review = new JobReview(settings, new NetworkPolicies(cluster, workers))
  const [plane] = await Promise.all([
    cluster.isUpstream
      ? startUpstream(cluster)
      : (await import('./embedded-control-plane.ts')).startEmbedded(cluster, review),
    ...[...workers.values()].map((worker) => worker.install()),
  ])
  reportAwaited('DNS and the controllers')
  const client = createKubeClient({
    kubeconfig: await plane.kubeconfigOf('manager', control),
    userAgent: 'kobe-controllers',
  })
  const { deps, signal, start } = createManager({ client, log })
  const { nodes, services, slices, pods } = deps.caches
  const drills = new Drills(pods)
  if (workers.size > 0) await serveDelayed(control.address, () => drills.endpointDelayMs)
  for (const machine of machines) await startNodePrograms(cluster, machine, plane)
  await serveOwnApis({ cluster, review, workers, drills, metrics: kubeletMetrics(client) })
  await createFirstObjects(client, cluster)
  if (cluster.isUpstream) await warnThroughWebhook(client, cluster, () => review.networkPolicies.warning())
  const responder = createResponder(zoneOf(CLUSTER_DOMAIN, services, slices), hostDnsOf(cluster), log)
  // The upstream control plane runs none of Kobe's controllers that would start these caches, so they are started here.
  if (cluster.isUpstream) await Promise.all([nodes.start(signal), slices.start(signal)])
  await start([...plane.controllers(deps, signal), createLoadBalancerController(deps, loadBalancerAddress)])
  await Promise.all([
    serveDns(responder, { address: control.address, port: 53 }, log, signal),
    review.follow(deps, signal),
  ])
  await untilUsable(deps, cluster)
  onCrash = (worker, cause) => review.noteCrash(deps, worker, cause)
}

const hostDnsOf = ({ machines }: Cluster): HostDns => ({
  // The resolvers are read on each use, because the container engine changes them when the node joins another network.
  get resolvers() {
    return readHostDns().resolvers
  },
  // The reserved domain `invalid` matches no real name. This node has no host cluster whose DNS names would have to be hidden.
  domain: 'invalid',
  nodes: machines,
})

/**
 * Waits until the cluster can run pods. Ready nodes are not enough: a pod is refused until the default ServiceAccount
 * exists, and cannot start without the CA's ConfigMap. Every node must also have lost its not-ready taint, or the first
 * pods would all land on the same node.
 */
async function untilUsable({ client, caches }: ManagerDeps, { machines, isUpstream }: Cluster): Promise<void> {
  for (const { name, index, podRange } of machines) {
    await untilStarted(`the node ${name}`, () => requireSchedulable(caches.nodes.get(undefined, name)))
    // The role label is set here, because a kubelet is not allowed to set it on its own node.
    const body = { metadata: { labels: index === 0 ? { [CONTROL_ROLE]: '' } : {} }, spec: { podCIDR: podRange } }
    if (isUpstream) await client.patch(NODES, { name }, { type: 'merge', body })
  }
  const defaults = ['serviceaccounts/default', 'configmaps/kube-root-ca.crt'].map(
    (path) => `/api/v1/namespaces/default/${path}`,
  )
  for (const path of [...defaults, NODE_API.root, METRICS_ROOT]) await untilStarted(path, () => client.raw('GET', path))
}

function requireSchedulable(node: Node | undefined): void {
  const ready = findCondition(node?.status?.conditions, 'Ready')
  if (ready?.status !== 'True') throw new Error(ready?.message ?? 'the kubelet has not registered it')
  const taint = node?.spec?.taints?.find(({ key }) => key === 'node.kubernetes.io/not-ready')
  if (taint) throw new Error(`it still has the taint ${taint.key}`)
}

process.on('uncaughtException', fail)
serveLink(startNode)
