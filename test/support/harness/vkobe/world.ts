/**
 * Kobe installed by its chart with `vkobe.enabled`, on a real cluster, in a namespace that enforces `restricted`. The chart's
 * cluster roles have fixed names, so a given cluster must have no other release of it.
 */

import { dirname, join } from 'node:path'
import { testKubernetes } from '../../../../scripts/assets/kubernetes.ts'
import { GIVEN_CLUSTER } from '../../../../scripts/cluster/clusters.ts'
import { NAMESPACES, SECRETS } from '../../../../src/api/builtin/core.ts'
import type { ClusterInstance } from '../../../../src/api/v1alpha1/cluster-instance.ts'
import { CLUSTER_INSTANCES } from '../../../../src/api/v1alpha1/resources.ts'
import { guestNamespaceOf } from '../../../../src/backends/vkobe/render/input.ts'
import { type ClosableKubeClient, createKubeClient } from '../../../../src/kube/client/kube-client.ts'
import { secretText } from '../../../../src/kube/secret-data.ts'
import { eventually, KUBECTL, kubectl, NODE, ok, ROOT } from '../../run.ts'
import { say } from '../../say.ts'
import { ownName, workerNodes } from '../given-cluster.ts'
import { CHART, helm } from '../helm.ts'
import { K3S_STEP_MS, type K3sLease, K3sWorld, NAMESPACE } from '../k3s-world.ts'
import { type RealClusterOptions, useAnyCluster } from '../real-cluster.ts'
import { vkobeImages } from './images.ts'

export { K3S_STEP_MS as STEP_MS, K3S_TEST_MS as TEST_MS, NAMESPACE } from '../k3s-world.ts'

/** The operator and every member's own pod run here, so the other nodes may be drained and switched off. */
export const [CONTROL_NODE = ''] = workerNodes()
export const ON_CONTROL_NODE = {
  node: { selector: { matchLabels: { 'kubernetes.io/hostname': CONTROL_NODE } }, tolerations: [] },
}

/** The class of the volumes that tests supply to the shared leases. */
export const STORAGE_CLASS = ownName('by-hand')

export const CONTROL_PLANES = ['upstream', 'embedded'] as const
export type ControlPlane = (typeof CONTROL_PLANES)[number]

/** The release that members of each control plane have in tests. */
export const VERSIONS = { upstream: testKubernetes(), embedded: 'v1.36.3' }

/** Members are created only when a lease asks, because each start keeps a core busy for a while. */
export const ON_DEMAND = { scaling: { minReady: 0, maxClusters: 1, queueTimeout: '10m' } }

/** A member with few controllers starts sooner, for tests that run no workload in it. */
export const LIGHT = { kcm: { controllers: ['job'] } }

/** The smallest member with that control plane. */
export const lightWith = (controlPlane: ControlPlane) => (controlPlane === 'embedded' ? { controlPlane } : LIGHT)

/** A pool spec. `vkobe` (for `backend.vkobe`) and `cluster` are merged over the version of `VERSIONS` on the control node. */
export interface VkobePoolSpec {
  readonly vkobe?: { readonly controlPlane?: ControlPlane; readonly [field: string]: unknown }
  readonly cluster?: object
  readonly [field: string]: unknown
}

export interface VkobeLease extends K3sLease {
  /** The namespace of the host in which the guest's pods run. */
  readonly hostNamespace: string
  /** Goes through `/connect`, like `kubectl`. */
  readonly client: ClosableKubeClient
  apply(...items: readonly object[]): Promise<void>
  helm(...args: string[]): Promise<string>
}

interface VkobeWorldOptions extends RealClusterOptions {
  /** Of the chart, each as for `--set`. */
  readonly settings?: readonly string[]
}

export async function startVkobeWorld(options: VkobeWorldOptions = {}): Promise<VkobeWorld> {
  const { nodes = 3, images = [], settings = [] } = options
  const world = new VkobeWorld(await useAnyCluster({ nodes, images: [...vkobeImages(), ...images] }))
  try {
    await world.install(...settings)
  } catch (error) {
    await world.report()
    await world.dispose()
    throw error
  }
  return world
}

export class VkobeWorld extends K3sWorld {
  readonly #stop = new AbortController()
  readonly #clients: ClosableKubeClient[] = []
  readonly #shared: Partial<Record<ControlPlane, Promise<VkobeLease>>> = {}

  async install(...settings: string[]): Promise<void> {
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await this.client.create(NAMESPACES, { metadata: { name: NAMESPACE, labels } })
    // The CRDs of a given cluster outlive the release, so Helm must not own them.
    if (GIVEN_CLUSTER)
      await this.host('apply', '--server-side', '--force-conflicts', `-k=${join(ROOT, 'deploy', 'crds')}`)
    const selector = { 'app.kubernetes.io/component': 'operator' }
    await this.apply({
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'outside', namespace: NAMESPACE },
      spec: { type: 'NodePort', selector, ports: [{ port: 443, targetPort: 'https' }] },
    })
    await this.deploy(...settings)
    await this.#connectCli()
    await this.instances.start(this.#stop.signal)
  }

  /** Installs or upgrades the chart, and waits until only the new operator runs. Each setting is a `--set`. */
  async deploy(...settings: string[]): Promise<void> {
    const image = ['image.repository=localhost/kobe']
    // Only the release tests can wait for the build of a policy engine.
    const vkobe = ['vkobe.enabled=true', 'vkobe.allowUnisolated=true']
    const own = [...vkobe, 'members.enabled=false', 'rbac.nodes=true', `crds.enabled=${!GIVEN_CLUSTER}`]
    const place = [
      `nodeSelector.kubernetes\\.io/hostname=${CONTROL_NODE}`,
      'resources.requests.cpu=10m',
      'replicaCount=1',
    ]
    const ip = await this.host('get', `node/${CONTROL_NODE}`, '-o=jsonpath={.status.addresses[0].address}')
    const port = await this.host('get', 'service/outside', '-o=jsonpath={.spec.ports[0].nodePort}')
    const charts = ['extraEnv[0].name=KOBE_CHART_HOSTS', `extraEnv[0].value=${ip}`]
    const sets = [...charts, ...image, ...own, ...place, `publicUrl=https://${ip}:${port}`, ...settings].map(
      (set) => `--set=${set}`,
    )
    await helm(this.cluster.kubeconfigPath, 'upgrade', '--install', 'kobe', CHART, `--namespace=${NAMESPACE}`, ...sets)
    await this.host('rollout', 'status', 'deployment/kobe')
    const pods = () => this.host('get', 'pods', '-l=app.kubernetes.io/component=operator', '-o=name')
    const replicas = Number(await this.host('get', 'deployment/kobe', '-o=jsonpath={.spec.replicas}'))
    await this.until('no old operator is left', async () => (await pods()).trim().split('\n').length === replicas)
  }

  async #connectCli(): Promise<void> {
    const input = await eventually('the operator has written its admin target', K3S_STEP_MS, async () =>
      secretText(await this.client.get(SECRETS, { namespace: NAMESPACE, name: 'kobe-admin' }), 'config.json'),
    )
    await ok(NODE, [join(ROOT, 'bin', 'kobe.js'), 'config', 'import', '-'], { input, env: this.kobe.env })
    await this.kobe.cliOk('config', 'use', 'kobe')
    await eventually('the operator answers', K3S_STEP_MS, () => this.kobe.cliOk('pools'))
  }

  /** Creates or changes a pool, of size 1 by default. Does not wait for members. */
  override async makePool(name: string, { vkobe, cluster, ...rest }: VkobePoolSpec = {}): Promise<void> {
    await this.apply({
      apiVersion: 'kobe.kunobi.ninja/v1alpha1',
      kind: 'ClusterPool',
      metadata: { name, namespace: NAMESPACE },
      spec: {
        ...(!('scaling' in rest) && { size: 1 }),
        backend: { type: 'vkobe', vkobe: { ...vkobe } },
        cluster: {
          version: VERSIONS[vkobe?.controlPlane ?? 'upstream'].replace(/^v|\.\d+$/g, ''),
          placement: ON_CONTROL_NODE,
          ...cluster,
        },
        ...rest,
      },
    })
  }

  /** Leases with the CLI, and waits for a member as a user would. */
  override async lease(pool: string, ...flags: string[]): Promise<VkobeLease> {
    const options = { env: this.kobe.env, timeoutMs: K3S_STEP_MS }
    await this.until(
      `pool ${pool} is known`,
      async () => (await this.pool(pool)).status?.observedGeneration !== undefined,
    )
    const args = [join(ROOT, 'bin', 'kobe.js'), 'lease', pool, ...flags, '--output=json']
    const lease: Omit<K3sLease, 'kubectl'> = JSON.parse(await ok(NODE, args, options))
    const { kubeconfigPath } = lease
    const client = createKubeClient({ kubeconfigPath })
    this.#clients.push(client)
    const run: K3sLease['kubectl'] = (words, more) => kubectl(kubeconfigPath, words, { ...options, ...more })
    return {
      ...lease,
      client,
      hostNamespace: guestNamespaceOf((await this.member(lease.cluster_name)).metadata),
      kubectl: run,
      async apply(...items) {
        await run(['apply', '-f', '-'], { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) })
      },
      helm: (...words) => ok(join(dirname(KUBECTL), 'helm'), ['--kubeconfig', kubeconfigPath, ...words], options),
    }
  }

  /** One lease with default settings for all tests that can share it. Each should use a namespace of its own. */
  shared(controlPlane: ControlPlane): Promise<VkobeLease> {
    const pool = `shared-${controlPlane}`
    // The default class of a given cluster is not ours to set.
    const vkobe = { controlPlane, ...(GIVEN_CLUSTER && { guests: { storageClasses: [STORAGE_CLASS] } }) }
    this.#shared[controlPlane] ??= this.makePool(pool, { ...ON_DEMAND, vkobe }).then(() =>
      this.lease(pool, `--name=${pool}`, '--ensure', '--ttl=2h'),
    )
    return this.#shared[controlPlane]
  }

  member(name: string): Promise<ClusterInstance> {
    return this.client.get(CLUSTER_INSTANCES, { namespace: NAMESPACE, name })
  }

  /** Deletes the pool and its leases, and waits until its members are gone. */
  async removePool(name: string): Promise<void> {
    const leases = `--field-selector=spec.poolRef=${name}`
    await this.host(
      'annotate',
      'clusterleases',
      leases,
      '--overwrite',
      'kobe.kunobi.ninja/teardown-receipt-acknowledged=true',
    )
    await this.host('delete', `clusterpool/${name}`, '--wait=false')
    await this.host('delete', 'clusterleases', leases)
    await this.until(`the members of ${name} are gone`, () => this.members(name).length === 0)
  }

  /** Prints what helps to explain a failure. */
  async report(): Promise<void> {
    const reports = [
      ['get', 'pods', '-A', '-o=wide'],
      ['get', 'clusterinstances', '-o=wide'],
      ['logs', '-l=app.kubernetes.io/component=operator', '--tail=15'],
      ['logs', '-l=kobe.kunobi.ninja/role=server', '--all-containers', '--prefix', '--tail=10'],
    ]
    for (const args of reports) say(await this.host(...args).catch(String))
  }

  override async dispose(): Promise<void> {
    this.#stop.abort()
    for (const client of this.#clients) client.close()
    const uninstall = ['uninstall', 'kobe', `--namespace=${NAMESPACE}`, '--ignore-not-found', '--wait']
    if (GIVEN_CLUSTER) await helm(this.cluster.kubeconfigPath, ...uninstall)
    await super.dispose()
  }
}
