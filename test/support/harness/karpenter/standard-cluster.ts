/** Builds three full nodes in Karpenter's NodePool `old`, beside a tainted system node, and removes them for the next test. */
import { readFileSync } from 'node:fs'
import { JOBS } from '../../../../src/api/builtin/batch.ts'
import { EVENTS, type KubeEvent } from '../../../../src/api/builtin/core.ts'
import { NODES, type Node } from '../../../../src/api/builtin/node.ts'
import { PODS, type Pod } from '../../../../src/api/builtin/pod.ts'
import { hasReadyCondition } from '../../../../src/api/node-facts.ts'
import { RUN_OBJECT } from '../../../../src/core/maintain/record/record.ts'
import { eventually, until } from '../../run.ts'
import { createMaintainer, type MaintainRun } from '../maintain-world.ts'
import type { KarpenterControlPlane } from './control-plane.ts'
import { type Judge, startJudge } from './judge.ts'
import {
  DAEMON_SET,
  type NewPool,
  newPool,
  nodeClass,
  objectsOf,
  oldPool,
  POOL_LABEL,
  STANDARD_WORKLOADS,
  SYSTEM_NODE,
  type Workload,
} from './manifests.ts'

export const OLD_LABEL = `${POOL_LABEL}=old`
const PLACEHOLDER_LABEL = 'app.kubernetes.io/component=placeholder'
const OLD_NODE_COUNT = 3

export interface StandardClusterOptions {
  /** The NodePool that is added once the old nodes are full. By default there is none. */
  readonly newPool?: NewPool
  /** The time from a machine's launch until its node joins, 15 by default. The first nodes join at once. */
  readonly launchSeconds?: number
  /** They must have six pods in all. */
  readonly workloads?: readonly Workload[]
  readonly hasServices?: boolean
}

export interface StandardCluster extends AsyncDisposable {
  /** The sorted names of the first three nodes. */
  readonly oldNodes: readonly string[]
  /** It has watched since all pods were Ready on the old nodes. */
  readonly judge: Judge
  /** Starts a command line in which `kobe` is the built CLI. */
  shell(line: string): MaintainRun
  /** Returns the nodes for which `./patch.sh` has run. */
  ran(): string[]
  /** Returns Karpenter's nodes. */
  nodes(): Promise<Node[]>
  /** Waits until each workload has exactly its replicas, all Ready, and returns the sorted names of their nodes. */
  settledHosts(): Promise<string[]>
  /** Returns the Jobs and pods of Kobe's placeholders. */
  placeholders(): Promise<{ jobs: string[]; pods: Pod[] }>
  karpenterEvents(): Promise<KubeEvent[]>
}

const podsIn = async ({ client }: KarpenterControlPlane): Promise<Pod[]> =>
  (await client.list(PODS, { namespace: 'default' })).items

const nodesIn = async ({ client }: KarpenterControlPlane): Promise<Node[]> =>
  (await client.list(NODES, { labelSelector: POOL_LABEL })).items

const isOf = (pod: Pod, { name }: Workload): boolean => pod.metadata.labels?.['app'] === name

function settledHosts(plane: KarpenterControlPlane, workloads: readonly Workload[]): Promise<string[]> {
  return eventually('every workload has its replicas, and all are Ready', 180_000, async () => {
    const pods = await podsIn(plane)
    const isSettled =
      pods.every((pod) => hasReadyCondition(pod) && !pod.metadata.deletionTimestamp) &&
      workloads.every((workload) => pods.filter((pod) => isOf(pod, workload)).length === workload.replicas)
    return isSettled && [...new Set(pods.map(({ spec }) => spec.nodeName ?? ''))].sort()
  })
}

/** Deploys one workload after another, so that every run starts with the same pods on the same node. */
async function fillOldPool(plane: KarpenterControlPlane, workloads: readonly Workload[], hasServices: boolean) {
  await plane.apply(SYSTEM_NODE, DAEMON_SET, nodeClass(0), oldPool('v1'))
  for (const workload of workloads) {
    await plane.apply(...objectsOf(workload, hasServices))
    const isBound = async (): Promise<boolean> =>
      (await podsIn(plane)).filter((pod) => isOf(pod, workload) && pod.spec.nodeName).length === workload.replicas
    await until(`the pods of ${workload.name} are bound`, isBound, 60_000).catch((cause: unknown) => {
      throw new Error(`Karpenter has not filled the old pool:\n${plane.logs()}`, { cause })
    })
  }
}

/** Removes the workloads, the NodePools with their nodes, and whatever Kobe has left. */
async function clear(plane: KarpenterControlPlane): Promise<void> {
  const remove = (...args: string[]) => plane.kubectl('delete', '--wait=false', '--ignore-not-found', ...args)
  await Promise.all([
    remove('nodepools', '--all'),
    remove('deployments,poddisruptionbudgets,services', '--field-selector=metadata.name!=kubernetes'),
    remove('daemonsets,jobs', '--all-namespaces', '--all'),
    remove('configmaps,leases', RUN_OBJECT.name, `--namespace=${RUN_OBJECT.namespace}`),
  ])
  await until('the nodes and pods are gone', async () => {
    // A machine that was launched earlier can still join, so the deletion is repeated.
    const machines = ['nodeclaims,nodes', `--selector=${POOL_LABEL}`]
    await remove(...machines)
    // Kubernetes would take a minute to collect the pods of a node that is gone.
    await remove('pods', '--all-namespaces', '--all', '--force')
    const left = await plane.kubectl('get', ...machines, '--output=name')
    return left === '' && (await plane.client.list(PODS)).items.length === 0
  })
  for (const namespace of ['default', 'kube-system'])
    await plane.client.raw('DELETE', `/api/v1/namespaces/${namespace}/events`)
}

export async function buildStandardCluster(
  plane: KarpenterControlPlane,
  cli: string,
  options: StandardClusterOptions = {},
): Promise<StandardCluster> {
  const { launchSeconds = 15, workloads = STANDARD_WORKLOADS, hasServices = false } = options
  const { client, pair } = plane
  await using cleanup = new AsyncDisposableStack()
  cleanup.defer(() => clear(plane))
  await fillOldPool(plane, workloads, hasServices)
  await plane.apply(nodeClass(launchSeconds), ...(options.newPool ? [newPool(options.newPool)] : []))
  const oldNodes = await settledHosts(plane, workloads)
  await until(
    'only the old nodes are left, and the DaemonSet is Ready on them and on the system node',
    async () => {
      const agents = (await client.list(PODS, { labelSelector: 'app=agent' })).items.filter(hasReadyCondition)
      return (await nodesIn(plane)).length === OLD_NODE_COUNT && agents.length === OLD_NODE_COUNT + 1
    },
    60_000,
  ).catch(async (cause: unknown) => {
    throw new Error(await plane.kubectl('get', 'nodes,pods', '--all-namespaces', '--output=wide'), { cause })
  })
  const judge = cleanup.use(await startJudge(pair))
  const { shell, ran } = cleanup.use(createMaintainer(cli, readFileSync(pair.kubeconfigPath, 'utf8')))
  const owned = cleanup.move()
  return {
    oldNodes,
    judge,
    shell,
    ran,
    nodes: () => nodesIn(plane),
    settledHosts: () => settledHosts(plane, workloads),
    placeholders: async () => ({
      jobs: (await client.list(JOBS, { labelSelector: PLACEHOLDER_LABEL })).items.map(({ metadata }) => metadata.name),
      pods: (await client.list(PODS, { labelSelector: PLACEHOLDER_LABEL })).items,
    }),
    karpenterEvents: async () => (await client.list(EVENTS, { fieldSelector: 'source=karpenter' })).items,
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  }
}
