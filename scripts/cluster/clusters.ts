/**
 * Real Kubernetes clusters whose nodes run containers, on this one Linux machine: for suites (test/support/harness/real-cluster.ts) and by hand
 * (`npm run cluster`). Each has a folder in `.cache/clusters`; cluster.sh does the work.
 */

import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { baseImages, containersDir, ensureContainers } from '../assets/containers.ts'
import { ensureKubernetes, kubernetesDir, prefixOf, previousKubernetes } from '../assets/kubernetes.ts'
import { imageStore } from './images.ts'

const CLUSTERS = join(import.meta.dirname, '..', '..', '.cache', 'clusters')
const PROGRAM = join(import.meta.dirname, 'cluster.sh')

/** The kubeconfig of a cluster that suites use instead of starting one. */
export const GIVEN_CLUSTER = process.env['KOBE_TEST_CLUSTER'] ? resolve(process.env['KOBE_TEST_CLUSTER']) : undefined

/** The given cluster is the one that a test command started for several files. It has their images, and its Services are in reach. */
export const IS_SHARED_CLUSTER = process.env['KOBE_TEST_CLUSTER_SHARED'] === 'true'

export const IS_CGROUP_V2 = existsSync('/sys/fs/cgroup/cgroup.controllers')

export const clusterDir = (name: string): string => resolve(CLUSTERS, name)
export const kubeconfigOf = (name: string): string => join(clusterDir(name), 'kubeconfig')

/** Returns why clusters cannot run on this machine, or undefined if they can. The programs may still need to be fetched. */
export function whyNoCluster(): string | undefined {
  if (process.platform !== 'linux') return `test clusters run on Linux only; this is ${process.platform}`
  if (process.getuid?.() !== 0) return 'test clusters need root, for namespaces and mounts'
  return undefined
}

/** The suites add images that they have packed, except to a given cluster on a machine that the stand-in for k3s does not run on. */
export const packsImages = (): boolean =>
  whyNoCluster() === undefined && (!IS_CGROUP_V2 || GIVEN_CLUSTER === undefined || IS_SHARED_CLUSTER)

/** The reason to leave out a test that needs more than the API of a cluster, if a cluster is given. */
export const whyNotOnGivenCluster = (): string | undefined =>
  GIVEN_CLUSTER && 'it switches nodes or reaches into them, which the cluster of KOBE_TEST_CLUSTER does not allow'

/** Like `whyNoCluster`, but for suites, which fetch nothing. */
export function whyNoClusterNow(): string | undefined {
  const missing = kubernetesDir() === undefined || containersDir() === undefined
  return whyNoCluster() ?? (missing ? 'its programs are not here: `npm run assets` fetches them' : undefined)
}

export interface UpOptions {
  readonly name: string
  readonly nodes: number
  /** Archives of images, as `docker save` writes them, that all nodes have besides busybox:1.35; there is no registry. */
  readonly images?: readonly string[]
  /** The PID of the owning process. Once it has exited, the next command takes the cluster down. By default the cluster stays up. */
  readonly owner?: number
  /** Boots only the machines, each with a root of its own, for kubeadm to make the cluster. */
  readonly forKubeadm?: boolean
}

/**
 * Starts a cluster, and resolves when all nodes are Ready. @throws Error that names what is unavailable, or what failed to start and where
 * its logs are.
 */
export async function startCluster({ name, nodes, images = [], owner, forKubeadm }: UpOptions): Promise<void> {
  const missing = whyNoCluster()
  if (missing !== undefined) throw new Error(missing)
  const programs = ensurePrograms()
  await removeAbandoned()
  const store = await imageStore(programs.containers, [...baseImages(), ...images])
  mkdirSync(clusterDir(name), { recursive: true })
  if (owner !== undefined) writeFileSync(join(clusterDir(name), 'owner'), `${owner} ${startOf(owner)}`)
  await command({ name, words: [forKubeadm ? 'machines' : 'up', String(nodes)], store })
}

function ensurePrograms(): { readonly containers: string } {
  const kubernetes = ensureKubernetes()
  if (typeof kubernetes !== 'string') throw new Error(kubernetes.skipped)
  const containers = ensureContainers()
  if (typeof containers !== 'string') throw new Error(containers.skipped)
  return { containers }
}

/** Stops the cluster and removes its folder. Also cleans up an interrupted cluster, and clusters whose owners have exited. */
export async function endCluster(name: string): Promise<void> {
  await removeAbandoned()
  if (existsSync(clusterDir(name))) await command({ name, words: ['down'] })
}

/** Boots a stopped node with a new boot ID, or starts an additional node. */
export const startNode = (name: string, node: string): Promise<string> => command({ name, words: ['start', node] })

/** Kills everything on a node at once, like a power cut. */
export const stopNode = (name: string, node: string): Promise<string> => command({ name, words: ['stop', node] })

/** A line for each node: its name, and `running` or `stopped`. */
export const statusOf = (name: string): Promise<string> => command({ name, words: ['status'] })

interface Command {
  readonly name: string
  readonly words: readonly string[]
  readonly store?: string
}

async function command({ name, words: [verb = '', ...rest], store = '' }: Command): Promise<string> {
  const env = {
    ...process.env,
    KOBE_KUBERNETES: kubernetesDir() ?? '',
    KOBE_CONTAINERS: containersDir() ?? '',
    KOBE_IMAGES: store,
    KOBE_PREVIOUS: prefixOf(previousKubernetes()),
    KOBE_NODE: process.execPath,
  }
  const child = spawn(PROGRAM, [verb, clusterDir(name), ...rest], { env, stdio: ['ignore', 'pipe', 'pipe'] })
  let [stdout, stderr] = ['', '']
  child.stdout.on('data', (chunk) => {
    stdout += chunk
  })
  child.stderr.on('data', (chunk) => {
    stderr += chunk
  })
  const code = await new Promise<number | null>((resolve, reject) => child.on('error', reject).on('close', resolve))
  if (code === 0) return stdout.trim()
  throw new Error(stderr.trim().replace(/^cluster: /gm, '') || `cluster.sh ${verb} ended with exit code ${code}`)
}

/** Takes down the clusters of processes that ended without doing so. */
async function removeAbandoned(): Promise<void> {
  if (!existsSync(CLUSTERS)) return
  for (const name of readdirSync(CLUSTERS)) {
    const file = join(clusterDir(name), 'owner')
    if (!existsSync(file)) continue
    const [pid, start] = readFileSync(file, 'utf8').split(' ')
    if (startOf(Number(pid)) !== start) await command({ name, words: ['down'] })
  }
}

/** Returns when a process started, in ticks since boot. This distinguishes it from a later process that reuses its PID. */
function startOf(pid: number): string | undefined {
  const file = `/proc/${pid}/stat`
  // The program name, in parentheses, may contain anything. The start time is the 20th field after it.
  return existsSync(file) ? readFileSync(file, 'utf8').split(') ').at(-1)?.split(' ')[19] : undefined
}
