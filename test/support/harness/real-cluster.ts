/**
 * A real Kubernetes cluster for a suite: each node has a kubelet and containerd of its own, and its pods run. Needs the programs of
 * `npm run assets`, Linux and root; see `whyNoRealCluster`.
 */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { kubernetesDir } from '../../../scripts/assets/kubernetes.ts'
import {
  clusterDir,
  endCluster,
  GIVEN_CLUSTER,
  IS_SHARED_CLUSTER,
  kubeconfigOf,
  startCluster,
  startNode,
  stopNode,
  whyNoClusterNow,
} from '../../../scripts/cluster/clusters.ts'
import { kubectl, ok, type RunOptions } from '../run.ts'
import { addImages } from './given-cluster.ts'

/** The reason to skip suites that need a real cluster, or undefined if they can run. */
export const whyNoRealCluster = whyNoClusterNow()

export interface RealClusterOptions {
  /** The number of nodes, 1 by default. They are named node1, node2, and so on. */
  readonly nodes?: number
  /** Archives of images, as `docker save` writes them. Pods can use these and busybox:1.35; there is no registry. */
  readonly images?: readonly string[]
}

export interface RealCluster {
  /** A cluster-admin kubeconfig for programs on this machine, which can also reach pods and nodes by their addresses. */
  readonly kubeconfigPath: string
  kubectl(args: readonly string[], options?: RunOptions): Promise<string>
  /** Kills everything on the node at once, like a power cut. */
  stopNode(node: string): Promise<void>
  /** Boots the node again with a new boot ID. It can also start an additional node. */
  startNode(node: string): Promise<void>
  /** Shuts down the cluster. First stop anything that connects to its pods or nodes. */
  dispose(): Promise<void>
}

let started = 0

/** Resolves when all nodes are Ready. A cluster whose suite was killed is taken down when the next one starts. */
export async function startRealCluster({ nodes = 1, images = [] }: RealClusterOptions = {}): Promise<RealCluster> {
  const name = `test-${process.pid}-${++started}`
  try {
    await startCluster({ name, nodes, images, owner: process.pid })
  } catch (cause) {
    const logs = lastLines(clusterDir(name))
    await endCluster(name)
    throw new Error(`the real cluster did not start; its logs end with:\n${logs}`, { cause })
  }
  const kubeconfigPath = kubeconfigOf(name)
  const program = join(kubernetesDir() ?? '', 'bin', 'kubectl')
  return {
    kubeconfigPath,
    kubectl: (args, options) => ok(program, ['--kubeconfig', kubeconfigPath, ...args], options),
    stopNode: (node) => stopNode(name, node).then(() => undefined),
    startNode: (node) => startNode(name, node).then(() => undefined),
    dispose: () => endCluster(name),
  }
}

/** The cluster of KOBE_TEST_CLUSTER with the images added, or else a new one. For suites that need `any-cluster`. */
export async function useAnyCluster(options: RealClusterOptions = {}): Promise<RealCluster> {
  const kubeconfigPath = GIVEN_CLUSTER
  if (kubeconfigPath === undefined) return await startRealCluster(options)
  if (!IS_SHARED_CLUSTER) await addImages(kubeconfigPath, options.images ?? [])
  const refuse = () => Promise.reject(new Error("a given cluster's nodes are never switched; use `needs('cluster')`"))
  return {
    kubeconfigPath,
    kubectl: (args, more) => kubectl(kubeconfigPath, args, more),
    stopNode: refuse,
    startNode: refuse,
    dispose: async () => undefined,
  }
}

/** Returns the last log lines of every program on every machine. */
function lastLines(dir: string): string {
  const files = existsSync(dir) ? globSync([join(dir, '*', 'log'), join(dir, '*', 'var', 'log', '*.log')]) : []
  const ends = files.map((file) => [file, readFileSync(file, 'utf8').trim().split('\n').slice(-3).join('\n')] as const)
  return ends.map(([file, end]) => `== ${relative(dir, file)}\n${end}`).join('\n')
}

/** The address at which pods reach this machine, which runs their API server. */
export const machineAddress = (cluster: RealCluster): Promise<string> =>
  cluster.kubectl(['get', 'endpointslice/kubernetes', '-o=jsonpath={.endpoints[0].addresses[0]}'])
