/** A Kobe on a real cluster whose nodes have the k3s image, for suites that lease clusters which run containers. */
import { ensureK3sImage } from '../../../scripts/assets/k3s-image.ts'
import type { K3sImage } from '../../../scripts/assets/k3s-standin.ts'
import { GIVEN_CLUSTER, IS_SHARED_CLUSTER } from '../../../scripts/cluster/clusters.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { MEMBER_KINDS } from '../../../src/backends/parts/pods/kinds.ts'
import { createInformer, type Informer } from '../../../src/kube/cache/informer.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { untilTrue } from '../../contract/until.ts'
import { createPoolHistory } from '../checks/pool-history.ts'
import { kubectl, type Running, type RunOptions } from '../run.ts'
import { NAMESPACE, ownName, removeOwnObjects, workerNodes } from './given-cluster.ts'
import { createTestKobe, type TestKobe } from './kobe.ts'
import { type RealCluster, type RealClusterOptions, useAnyCluster } from './real-cluster.ts'

export { NAMESPACE }

/** The timeout for one step. A member starts in 20 s on a quiet machine and takes ten times that on a busy one. */
export const K3S_STEP_MS = 360_000
/** The timeout for a test or a hook. */
export const K3S_TEST_MS = 1_200_000

export function k3sImage(): K3sImage {
  const image = ensureK3sImage()
  if ('skipped' in image) throw new Error(image.skipped)
  return image
}

/** This machine may have no route to a given cluster's Services. */
export const REACHES_SERVICES = GIVEN_CLUSTER === undefined || IS_SHARED_CLUSTER

/** `backend.k3s` and `cluster` of a pool that runs the test image. */
export function k3sTemplate() {
  const { archive, repository: image, versions } = k3sImage()
  return {
    k3s: { image, imagePullPolicy: archive === undefined ? ('IfNotPresent' as const) : ('Never' as const) },
    cluster: { version: versions[0], ...(!REACHES_SERVICES && { expose: { exposeType: 'NodePort' } }) },
  }
}

export const k3sArchives = (): string[] => [k3sImage().archive ?? []].flat()

export const startK3sCluster = ({ nodes = 1, images = [] }: RealClusterOptions = {}): Promise<RealCluster> =>
  useAnyCluster({ nodes, images: [...k3sArchives(), ...images] })

/**
 * A volume and the `cluster.persistence` that gets it. The test cluster has no provisioner, so the test plays one.
 * The path is in the node's own /var.
 */
export function localVolume(reclaimPolicy: string, finalizers: readonly string[] = []) {
  const name = ownName('disk')
  const onNode = { key: 'kubernetes.io/hostname', operator: 'In', values: workerNodes().slice(0, 1) }
  const volume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, finalizers, annotations: { 'pv.kubernetes.io/provisioned-by': 'example.com/test' } },
    spec: {
      capacity: { storage: '10Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: name,
      persistentVolumeReclaimPolicy: reclaimPolicy,
      hostPath: { path: `/var/lib/${name}`, type: 'DirectoryOrCreate' },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
    },
  }
  return { name, volume, persistence: { storageClassName: name } }
}

/** A member without a node costs half as much, for tests that run no pod in it. */
export const API_ONLY = {
  cluster: {
    serverArgs: ['--disable-agent', '--disable=coredns', '--kube-controller-manager-arg=controllers=serviceaccount'],
  },
  readinessGates: [{ type: 'AddonsReady' }],
}

/** A pool spec. `backend`, `k3s` (for `backend.k3s`) and `cluster` are merged over what selects the test image. */
export interface K3sPoolSpec {
  readonly backend?: object
  readonly k3s?: object
  readonly cluster?: object
  readonly [field: string]: unknown
}

export interface K3sLease {
  readonly id: string
  readonly cluster_name: string
  readonly url?: string
  readonly kubeconfigPath: string
  /** Runs kubectl through `/connect`. Leased clusters have the images busybox:1.35 and registry.k8s.io/pause:3.10. */
  kubectl(args: readonly string[], options?: RunOptions): Promise<string>
}

export async function startK3sWorld(options: RealClusterOptions = {}): Promise<K3sWorld> {
  const world = new K3sWorld(await startK3sCluster(options))
  try {
    await world.startOperator()
  } catch (error) {
    await world.dispose()
    throw error
  }
  return world
}

export class K3sWorld {
  readonly cluster: RealCluster
  readonly kobe: TestKobe
  /** An admin client for the host cluster. */
  readonly client: ClosableKubeClient
  readonly instances: Informer<ClusterInstance>
  readonly history = createPoolHistory()
  readonly #stop = new AbortController()
  #operator: Running | undefined

  constructor(cluster: RealCluster) {
    this.cluster = cluster
    this.kobe = createTestKobe({ hostKubeconfig: cluster.kubeconfigPath })
    this.kobe.env['OPERATOR_NAMESPACE'] = NAMESPACE
    this.client = createKubeClient({ kubeconfigPath: cluster.kubeconfigPath })
    this.instances = createInformer(this.client, CLUSTER_INSTANCES, { namespace: NAMESPACE })
    this.instances.on(this.history.record)
  }

  async startOperator(): Promise<void> {
    this.#operator = await this.kobe.up(['--no-pool'])
    if (!this.instances.hasSynced()) await this.instances.start(this.#stop.signal)
  }

  httpUrl(): string {
    const url = this.#operator?.output().match(/http:\/\/127\.0\.0\.1:\d+/)?.[0]
    if (url === undefined) throw new Error('the operator has not printed its address')
    return url
  }

  async killOperator(): Promise<void> {
    this.#operator?.child.kill('SIGKILL')
    await this.#operator?.exited
  }

  /** kubectl on the host, in the operator's namespace. */
  host(...args: string[]): Promise<string> {
    return this.cluster.kubectl(['-n', NAMESPACE, ...args], { timeoutMs: K3S_STEP_MS })
  }

  async apply(...items: readonly object[]): Promise<void> {
    await this.cluster.kubectl(['apply', '-f', '-'], {
      input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
    })
  }

  /** Creates a pool, of size 1 by default. Does not wait for members. */
  async makePool(name: string, { backend, k3s, cluster, ...rest }: K3sPoolSpec = {}): Promise<void> {
    const template = k3sTemplate()
    await this.apply({
      apiVersion: 'kobe.kunobi.ninja/v1alpha1',
      kind: 'ClusterPool',
      metadata: { name, namespace: NAMESPACE },
      spec: {
        size: 1,
        backend: { type: 'k3s', k3s: { ...template.k3s, ...k3s }, ...backend },
        cluster: { ...template.cluster, ...cluster },
        ...rest,
      },
    })
  }

  pool(name: string): Promise<ClusterPool> {
    return this.client.get(CLUSTER_POOLS, { namespace: NAMESPACE, name })
  }

  async patchPool(name: string, spec: object): Promise<void> {
    await this.client.patch(CLUSTER_POOLS, { namespace: NAMESPACE, name }, { type: 'merge', body: { spec } })
  }

  /** Ends all leases and pools, and waits until their members are gone. */
  async clear(): Promise<void> {
    await this.host('delete', 'clusterpools,clusterleases', '--all')
    await this.until('no member is left', () => this.instances.list().length === 0)
  }

  members(pool: string, phase?: string): ClusterInstance[] {
    const all = this.instances.list().filter(({ spec }) => spec.poolRef?.name === pool)
    return all.filter(({ status }) => phase === undefined || status?.phase === phase)
  }

  async ready(pool: string, count = 1): Promise<ClusterInstance[]> {
    await this.until(`${count} members of ${pool} are Ready`, () => this.members(pool, 'Ready').length >= count)
    return this.members(pool, 'Ready')
  }

  /** Waits for a Ready member and leases it with the CLI. */
  async lease(pool: string, ...flags: string[]): Promise<K3sLease> {
    await this.ready(pool)
    const lease = await this.kobe.json<Omit<K3sLease, 'kubectl'>>('lease', pool, ...flags)
    const defaults = { env: this.kobe.env, timeoutMs: K3S_STEP_MS }
    return { ...lease, kubectl: (args, options) => kubectl(lease.kubeconfigPath, args, { ...defaults, ...options }) }
  }

  /** Returns the member's object UIDs by `Kind name`. It searches the suite's namespaces by name, so a missing label hides nothing. */
  async objectsOf(member: string): Promise<Map<string, string>> {
    const lists = await Promise.all(MEMBER_KINDS.map((type) => this.client.list(type)))
    const objects = lists
      .flatMap(({ items }) => items)
      .filter(({ metadata }) => metadata.name.includes(`${member}-`))
      .filter(({ metadata }) => !GIVEN_CLUSTER || metadata.namespace?.startsWith(NAMESPACE))
    return new Map(objects.map(({ kind, metadata }) => [`${kind} ${metadata.name}`, metadata.uid]))
  }

  /** Waits for the condition. On failure, the error includes the state of every member. */
  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    try {
      await untilTrue(async () => await condition(), what, K3S_STEP_MS)
    } catch (cause) {
      const states = this.instances
        .list()
        .map(({ metadata, status }) => `${metadata.name} ${status?.phase}: ${status?.message}`)
      throw new Error([`gave up waiting until ${what}`, ...states].join('\n'), { cause })
    }
  }

  async dispose(): Promise<void> {
    this.#stop.abort()
    await this.instances.stopped()
    this.client.close()
    // The operator connects to members by their addresses, so it must stop before the cluster does.
    await this.kobe.dispose()
    await removeOwnObjects()
    await this.cluster.dispose()
  }
}
