/** The provider `clusterApi` against the real manager of Cluster API. The infrastructure provider is a stand-in. */
import { afterAll, beforeAll, describe } from 'vitest'
import { CLUSTER_NAME_LABEL } from '../../../src/api/cluster-api.ts'
import { apiVersionOf } from '../../../src/api/resource.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { createClusterApiProvider } from '../../../src/providers/capi/cluster-api-provider.ts'
import type { ClusterTarget } from '../../../src/providers/provider.ts'
import { providerContract } from '../../contract/provider-contract.ts'
import { scalingGroupContract } from '../../contract/scaling-group-contract.ts'
import { type ManagementCluster, startManagementCluster } from '../../support/harness/capi/management-cluster.ts'
import { STAND_IN, standInCluster, standInTemplate, standInWorkers } from '../../support/harness/capi/stand-in-kinds.ts'
import { needs } from '../../support/needs.ts'
import { eventually } from '../../support/run.ts'

describe.runIf(needs('cluster-api', 'controller-manager', 'kubectl'))('Cluster API', { timeout: 180_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  let host: ManagementCluster
  let isThrottled = false
  let endHold = (): void => undefined
  beforeAll(async () => {
    host = await startManagementCluster(cleanup)
  }, 240_000)
  afterAll(() => cleanup.disposeAsync())

  /** Every call of the provider begins with discovery. */
  const raw: KubeClient['raw'] = (...args) =>
    isThrottled
      ? Promise.reject(new KubeError('TooManyRequests', 'too many requests', { retryAfterSeconds: 1 }))
      : host.client.raw(...args)
  const open = () => createClusterApiProvider({ client: { ...host.client, raw }, clock: systemClock })

  /** Each cluster has a namespace of its name, with the templates `1` and `2`. */
  async function createCluster(name: string, replicas: number): Promise<ClusterTarget> {
    const at = { namespace: name, name }
    const labels = { [CLUSTER_NAME_LABEL]: name }
    const workers = JSON.parse(JSON.stringify(standInWorkers(at, name, replicas)))
    const { spec } = workers.at(-1)
    spec.template.spec.infrastructureRef.name = '1'
    spec.template.spec.failureDomain = 'z1'
    // The suite expects that new launch settings make no machine by themselves.
    spec.rollout = { strategy: { type: 'OnDelete' } }
    await host.apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
      ...['1', '2'].map((image) => standInTemplate(STAND_IN.machine, { ...at, name: image, ...{ labels } }, { image })),
      ...standInCluster(at),
      ...workers,
    )
    const clusterApi = { clusterName: name, clusterNamespace: name, machineDeployments: { workers: name } }
    return { namespace: 'kobe-system', name, uid: name, config: { type: 'clusterApi', clusterApi } }
  }

  function addControlMachine({ name: clusterName }: ClusterTarget, name: string) {
    const labels = { [CLUSTER_NAME_LABEL]: clusterName, 'cluster.x-k8s.io/control-plane': '' }
    const metadata = { namespace: clusterName, name, labels }
    const { group: apiGroup, kind } = STAND_IN.machine
    const spec = { clusterName, infrastructureRef: { apiGroup, kind, name }, bootstrap: { dataSecretName: 'none' } }
    return host.apply(
      { apiVersion: apiVersionOf(STAND_IN.machine), kind, metadata, spec: {} },
      { apiVersion: 'cluster.x-k8s.io/v1beta2', kind: 'Machine', metadata, spec },
    )
  }

  const shared = {
    open,
    async throttle(_cluster: ClusterTarget, isOn: boolean) {
      isThrottled = isOn
    },
    close: async () => undefined,
  }

  providerContract(
    'clusterApi',
    async () => ({
      ...shared,
      cluster: (name) => createCluster(name, 0),
      full: () => Promise.reject(new Error('a scaling group has no offerings')),
      async addMachine(cluster, { name, type }) {
        if (type === 'control') await addControlMachine(cluster, name)
        else await open().updateGroup!(cluster, 'workers', { size: 1 })
        return await eventually('the Machine exists', 60_000, async () => (await open().listMachines(cluster))[0]?.id)
      },
    }),
    ['replace', 'scalingGroups'],
  )

  scalingGroupContract('clusterApi', async () => ({
    ...shared,
    cluster: (name) => createCluster(name, 2),
    async full({ name }, isFull) {
      endHold()
      if (isFull) endHold = host.standIn.hold(`${name}-`)
    },
  }))
})
