/** Opens the backends for `kobe up` and `kobe operator`, and adds the housekeeping for members that run on this machine. */

import { getServers } from 'node:dns'
import { isIP } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { InstancePhase } from '../../api/v1alpha1/phases.ts'
import type { Backend } from '../../backends/backend.ts'
import type { EmbeddedBackend } from '../../backends/embedded/embedded-backend.ts'
import { destroyOrphans, hasOnlyOrphans } from '../../backends/embedded/lifecycle/orphans.ts'
import type { OwnPod } from '../../backends/parts/pods/host-backend.ts'
import type { VeleroSettings } from '../../backends/parts/velero/model.ts'
import { sweepGuestNamespaces } from '../../backends/vkobe/guest-namespace.ts'
import { processEnv, readEnvironment, readWebhookAllow, type Variables } from '../../config.ts'
import { IN_CLUSTER_SERVER, inClusterServer } from '../../kube/client/in-cluster.ts'
import type { ClosableKubeClient } from '../../kube/client/kube-client.ts'
import { systemClock } from '../../kube/clock.ts'
import { keepWorkloadsOff } from '../../migrations/format-1-workloads.ts'
import { type BackendContext, createBackends } from '../catalog.ts'
import { readHostFeatures } from '../host-features.ts'
import { compileCacheDir } from './compile-cache.ts'

export interface OpenBackends {
  readonly all: readonly Backend[]
  migrate(installCrds: () => Promise<void>): Promise<void>
  /**
   * Removes the members on this machine whose ClusterInstance no longer exists, and the guest namespaces of vkobe
   * members that are gone.
   */
  destroyOrphans(): Promise<void>
  /** Reports whether this machine has members, and the host lists a ClusterInstance for none of them. */
  hasOnlyOrphans(): Promise<boolean>
  /** Reports whether a member on this machine is not serving yet, although its status from before Kobe's restart says Ready. */
  isResuming(instance: ClusterInstance): Promise<boolean>
  /** Stops the members on this machine and keeps their files; see `EmbeddedBackend.stopAll`. */
  stopLocalMembers(): Promise<void>
  close(): Promise<void>
}

interface OpenBackendsOptions
  extends Omit<
    BackendContext,
    | 'allowsUnisolated'
    | 'clock'
    | 'compileCacheDir'
    | 'inCluster'
    | 'ownPod'
    | 'simulateWorkloads'
    | 'syncArch'
    | 'velero'
  > {
  readonly client: ClosableKubeClient
  /**
   * Whether embedded members simulate workloads by default. If omitted, it is true on an embedded host, so that a
   * second operator there agrees with `kobe up`.
   */
  readonly simulateWorkloads?: boolean
}

export async function openBackends(options: OpenBackendsOptions): Promise<OpenBackends> {
  const inCluster = [IN_CLUSTER_SERVER, inClusterServer(processEnv())].includes(options.client.server)
  const context = { ...options, inCluster, clock: systemClock, compileCacheDir: compileCacheDir(options.stateDir) }
  const host = await readHostFeatures(options.client)
  const { simulateWorkloads = !host.real, webhookAllow = readWebhookAllow(processEnv(), false) } = options
  const all = await createBackends(host, {
    ...context,
    simulateWorkloads,
    webhookAllow,
    velero: readVelero(processEnv()),
    syncArch: readEnvironment(processEnv()).syncArch,
    allowsUnisolated: readEnvironment(processEnv()).allowsUnisolated,
    ownPod: inCluster ? readOwnPod() : undefined,
  })
  const embedded = all.find((backend): backend is EmbeddedBackend => backend.type === 'embedded')
  return {
    all,
    migrate: (installCrds) => (simulateWorkloads ? keepWorkloadsOff(options, installCrds) : installCrds()),
    async destroyOrphans() {
      if (embedded !== undefined) await destroyOrphans({ ...options, backend: embedded })
      if (!host.real || !options.syncImage) return
      await sweepGuestNamespaces(options.client, options.namespace).catch((err: unknown) =>
        options.log.warn(
          { err },
          'cannot look for abandoned namespaces of vkobe guests; the next new member looks again',
        ),
      )
    },
    hasOnlyOrphans: async () => embedded !== undefined && (await hasOnlyOrphans({ ...options, backend: embedded })),
    async isResuming({ metadata, status }) {
      // Only a Ready member counts as resuming. A leased member may stay stopped indefinitely, for example while its lease is damaged.
      if (status?.phase !== InstancePhase.Ready) return false
      // Ignore a member whose record cannot be read, because the instance controller reports that.
      const member = await embedded?.peek(metadata.name, metadata.uid).catch(() => undefined)
      return member !== undefined && member.state !== 'Running'
    },
    async stopLocalMembers() {
      await embedded?.stopAll()
    },
    async close() {
      await Promise.all(all.map((backend) => backend.close()))
    },
  }
}

/** Returns the IP addresses and DNS resolvers of the operator's own pod, which show how the host cluster's network is set up. */
function readOwnPod(): OwnPod {
  const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
  return {
    addresses: interfaces.filter(({ internal }) => !internal).map(({ address }) => address),
    // Keep only plain IP addresses. Kobe's NetworkPolicies cannot name a resolver that has an IPv6 zone or a non-standard port.
    resolvers: getServers().filter((address) => isIP(address) !== 0 && !address.includes('%')),
  }
}

/**
 * Returns Velero's settings, or undefined if no namespace is set.
 * - `KOBE_VELERO_NAMESPACE`: where Velero's pods run. Without it, k3s and vkobe pools have no snapshots.
 * - `KOBE_VELERO_IMAGE`, `KOBE_VELERO_PLUGIN_IMAGE`: the images of Velero and of its plugin for S3.
 * @internal
 */
export function readVelero(env: Variables): VeleroSettings | undefined {
  const namespace = env['KOBE_VELERO_NAMESPACE']
  if (!namespace) return undefined
  return {
    namespace,
    image: env['KOBE_VELERO_IMAGE'] || 'docker.io/velero/velero:v1.18.3',
    pluginImage: env['KOBE_VELERO_PLUGIN_IMAGE'] || 'docker.io/velero/velero-plugin-for-aws:v1.14.3',
  }
}
