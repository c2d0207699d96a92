/**
 * A pool on real providers: kubeadm, and the in-memory infrastructure of Cluster API's own tests. Its workload clusters list Nodes,
 * but cannot take addons.
 */
import { describe, expect, test } from 'vitest'
import { namespace, startPoolWorld, TEST_MS } from '../../support/harness/capi/pool-world.ts'
import { needs } from '../../support/needs.ts'

const metadata = { namespace, name: 'in-memory' }
const template = (group: string, kind: string, spec: object) => ({
  apiVersion: `${group}.cluster.x-k8s.io/v1beta2`,
  kind,
  metadata,
  spec: { template: { spec } },
})
const from = ({ apiVersion, kind }: { apiVersion: string; kind: string }) => ({
  templateRef: { apiVersion, kind, name: metadata.name },
})

const quick = { provisioning: { startupDuration: '100ms' } }
const kubeadm = { joinConfiguration: { nodeRegistration: { criSocket: 'unix:///run/containerd.sock' } } }
const cluster = template('infrastructure', 'DevClusterTemplate', { backend: { inMemory: {} } })
const machine = template('infrastructure', 'DevMachineTemplate', {
  backend: { inMemory: { vm: quick, node: quick, apiServer: quick, etcd: quick } },
})
const controlPlane = template('controlplane', 'KubeadmControlPlaneTemplate', { kubeadmConfigSpec: kubeadm })
const config = template('bootstrap', 'KubeadmConfigTemplate', kubeadm)
const clusterClass = {
  apiVersion: 'cluster.x-k8s.io/v1beta2',
  kind: 'ClusterClass',
  metadata,
  spec: {
    infrastructure: from(cluster),
    controlPlane: { ...from(controlPlane), machineInfrastructure: from(machine) },
    workers: { machineDeployments: [{ class: 'worker', bootstrap: from(config), infrastructure: from(machine) }] },
  },
}
const KINDS = 'devclusters,devmachines,devmachinetemplates,kubeadmcontrolplanes,kubeadmconfigs,kubeadmconfigtemplates'

describe.runIf(needs('cluster-api', 'controller-manager', 'kubectl'))('kubeadm', { timeout: TEST_MS }, () => {
  test('a member is Ready with its nodes, is reached through a lease, and leaves nothing', async () => {
    await using cleanup = new AsyncDisposableStack()
    const world = await startPoolWorld(
      cleanup,
      ['cluster-api'],
      ['kubeadm-bootstrap', 'kubeadm-control-plane', 'in-memory'],
    )
    await world.host.apply(cluster, machine, controlPlane, config, clusterClass)
    const topology = { class: metadata.name, workers: [{ name: 'w', class: 'worker', replicas: 1 }] }
    await world.applyPool('real', { topology }, { maxClusters: 1 })

    const lease = await world.lease('real')
    expect(JSON.parse(await lease.kubectl('get', '--raw=/api/v1/nodes')).items).toHaveLength(2)
    expect(await world.objects('pool-real-', KINDS)).toContain(`secret/${lease.cluster_name}-capi-ca`)

    await world.onHost('delete', 'clusterpool', 'real', '--wait=false')
    await world.kobe.cliOk('release', lease.id)
    await world.until('the member is gone', () => world.members('real').length === 0)
    await world.until('nothing is left', async () => (await world.objects('pool-real-', KINDS)).length === 0)
  })
})
