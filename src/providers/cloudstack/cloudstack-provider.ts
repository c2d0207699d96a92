/** Creates the provider for a Kubernetes cluster in Apache CloudStack. It controls the cluster's VMs through CloudStack's VM API. */
import { isRecord } from '../../base/is-record.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { once } from '../../base/once.ts'
import { etcdHealth, hostingEtcd } from '../etcd/members.ts'
import {
  type ClusterTarget,
  isProviderError,
  type MachineSettings,
  type Provider,
  type ProviderCapabilities,
} from '../provider.ts'
import type { ProviderDeps } from '../read-secret.ts'
import { CloudStackClient } from './client.ts'
import { type Inventory, readCluster, readInstance, readInstances } from './inventory.ts'
import { Jobs } from './jobs.ts'
import { probesFor } from './probes.ts'
import { createMachines, finishTerminations, listObstacles, terminate } from './provision.ts'
import { applySettings, CHANGEABLE, start, stop } from './restart.ts'
import { runUpgradeStep } from './upgrade.ts'
import { validateSettings } from './validate-settings.ts'

export function createCloudStackProvider(deps: ProviderDeps): Provider {
  const jobs = new Jobs()
  const connect = (target: ClusterTarget) => new CloudStackClient(deps, target)
  const upgrade = async (target: ClusterTarget, id: string, step: 'cluster' | 'node', version: string) => {
    const cloud = connect(target)
    const { vm, machine } = await readInstance(cloud, jobs, id)
    return { machine, done: await runUpgradeStep(cloud, vm, step, version) }
  }
  // Caches the VM list for each ClusterTarget. A target exists for one reconcile, so its calls share one list. The
  // results of probes are not cached.
  const snapshots = new WeakMap<ClusterTarget, ReturnType<typeof readSnapshot>>()
  const refresh = (target: ClusterTarget) => {
    const snapshot = readSnapshot(deps, jobs, target)
    snapshots.set(target, snapshot)
    return snapshot
  }
  const shared = (target: ClusterTarget) => snapshots.get(target) ?? refresh(target)
  const cannotProbe = ({ config }: ClusterTarget) => capabilities(config).controlPlaneSkipped !== undefined
  return {
    type: 'cloudstack',
    capabilities,
    listMachines: async (target) => (await refresh(target)).instances.map(({ machine }) => machine),
    clusterSettings: async (target) => clusterSettings(await shared(target)),
    async validateSettings(target, type, settings) {
      const snapshot = await shared(target)
      return await validateSettings(snapshot.cloud, snapshot, type, settings)
    },
    async obstacles(target, groups) {
      if (!capabilities(target.config).replace) return []
      const snapshot = await shared(target)
      return await listObstacles(snapshot.cloud, snapshot, groups)
    },
    async etcdHealth(target) {
      // Report no members if etcd cannot be probed. Every quorum check then fails, but the API server's own etcd check
      // still shows the cluster's health.
      if (cannotProbe(target)) return { members: [] }
      const { probes, instances } = await shared(target)
      const { etcd } = await probes()
      return await etcdHealth(
        hostingEtcd(instances).map(({ vm, machine }) => ({
          machine,
          aliases: [vm.name, ...vm.nic.map(({ ipaddress }) => ipaddress)],
          etcd: etcd(vm),
        })),
      )
    },
    async serves(target, id) {
      if (cannotProbe(target)) return false
      try {
        const { probes, instances } = await shared(target)
        const running = instances.find(({ machine }) => machine.id === id && machine.state === 'Running')
        return running !== undefined && (await (await probes()).readyz(running.vm)) === 'ok'
      } catch (error) {
        if (isProviderError(error)) return false
        throw error
      }
    },
    stop: async (target, id) => stop(connect(target), jobs, id),
    start: async (target, id) => start(connect(target), jobs, id),
    applySettings: async (target, id, settings) => applySettings(connect(target), jobs, id, settings),
    terminate: async (target, id) => terminate(connect(target), jobs, id),
    createMachines: async (target, requests) => createMachines(connect(target), jobs, requests),
    upgradeMachine: async (target, id, version) => (await upgrade(target, id, 'node', version)).machine,
    clusterUpgradeStep: async (target, id, version) => ({ done: (await upgrade(target, id, 'cluster', version)).done }),
  }
}

/** Returns what the provider can do with these settings. It must not throw, so invalid settings are reported when machines are listed. */
function capabilities(config: ClusterTarget['config']): ProviderCapabilities {
  const { newMachines, ssh, etcdSecretRef } = isRecord(config['cloudstack']) ? config['cloudstack'] : {}
  return omitUndefined<ProviderCapabilities>({
    restart: true,
    replace: newMachines !== undefined,
    upgrade: isRecord(ssh) && ssh['upgradeCommand'] !== undefined,
    changes: CHANGEABLE,
    restartMs: 120_000,
    controlPlaneSkipped:
      ssh || etcdSecretRef ? undefined : 'etcd cannot be checked without provider.cloudstack.etcdSecretRef or ssh',
  })
}

async function readSnapshot(deps: ProviderDeps, jobs: Jobs, target: ClusterTarget) {
  const cloud = new CloudStackClient(deps, target)
  const cluster = await readCluster(cloud)
  await finishTerminations(cloud, jobs, cluster)
  const instances = await readInstances(cloud, jobs, cluster)
  const controlPlane = instances.filter(({ machine }) => machine.type !== 'worker').map(({ vm }) => vm)
  return { cloud, cluster, instances, probes: once(() => probesFor(cloud, controlPlane)) }
}

/**
 * Returns the cluster's service offering, but only if all VMs have it. CloudStack's record of it goes stale and may be
 * overridden for a node type, and adopting it then would change nodes unintentionally.
 */
function clusterSettings({
  cluster: { serviceofferingid: offering },
  instances,
}: Inventory): MachineSettings | undefined {
  return offering && instances.every(({ vm }) => vm.serviceofferingid === offering) ? { offering } : undefined
}
