/**
 * Lists every backend and machine provider, and whether this version implements it. The operator's wiring, the default
 * backend, admission rules, error messages, CLI choices and the manual derive from these lists. Run
 * `npm run generate` after a change.
 */

import type { BackendType } from '../api/v1alpha1/backend.ts'
import type { ProviderType } from '../api/v1alpha1/managed-cluster.ts'
import type { Backend } from '../backends/backend.ts'
import { createCapiBackend } from '../backends/capi/capi-backend.ts'
import { createEmbeddedBackend } from '../backends/embedded/embedded-backend.ts'
import type { NodeRuntime } from '../backends/embedded/records/member-record.ts'
import { createK3sBackend } from '../backends/k3s/k3s-backend.ts'
import type { OwnPod } from '../backends/parts/pods/host-backend.ts'
import type { VeleroSettings } from '../backends/parts/velero/model.ts'
import { withVelero } from '../backends/parts/velero/with-velero.ts'
import { createVkobeBackend } from '../backends/vkobe/vkobe-backend.ts'
import type { KubeClient } from '../kube/client/client.ts'
import type { Clock } from '../kube/clock.ts'
import type { Log } from '../kube/log.ts'
import { createAwsProvider } from '../providers/aws-autoscaling/aws-provider.ts'
import { createClusterApiProvider } from '../providers/capi/cluster-api-provider.ts'
import { createCloudStackProvider } from '../providers/cloudstack/cloudstack-provider.ts'
import type { Provider } from '../providers/provider.ts'
import { createRebootProvider } from '../providers/reboot/reboot-provider.ts'
import { createSimulatedProvider } from '../providers/simulated/simulated-provider.ts'
import { createWebhookProvider } from '../providers/webhook/webhook-provider.ts'

interface ProviderContext {
  /** The client of the host cluster. */
  readonly client: KubeClient
  readonly clock: Clock
  readonly log: Log
}

export interface BackendContext extends ProviderContext {
  readonly namespace: string
  readonly stateDir: string
  /** Whether to leave out the backends that keep their members in `stateDir`. */
  readonly stateless?: boolean
  /** Whether the members in `stateDir` must keep running while Kobe is upgraded. */
  readonly outlivesUpgrades?: boolean
  readonly compileCacheDir: string
  /** Whether the operator runs in a pod of the host cluster. */
  readonly inCluster: boolean
  /** Whether embedded members simulate workloads if their pool omits `spec.backend.embedded.workloads`. */
  readonly simulateWorkloads: boolean
  /** The addresses and CIDR ranges at which embedded members may call webhooks. */
  readonly webhookAllow?: readonly string[]
  /** How embedded members run real pods in containers. It is set only by `--containers`. */
  readonly containers?: NodeRuntime | undefined
  /** The image of the syncer in vkobe members, from `KOBE_SYNC_IMAGE`. */
  readonly syncImage?: string | undefined
  /** The CPU architecture of the nodes that can run the syncer's image, from `KOBE_SYNC_ARCH`. */
  readonly syncArch?: string | undefined
  /** Whether vkobe pools lease on a host that does not enforce NetworkPolicies, from `KOBE_ALLOW_UNISOLATED`. */
  readonly allowsUnisolated?: boolean | undefined
  readonly ownPod?: OwnPod | undefined
  readonly velero?: VeleroSettings | undefined
}

interface BackendEntry {
  readonly summary: string
  /** Whether the backend needs a real Kubernetes cluster as its host, because the embedded API server cannot run its members' pods. */
  readonly needsRealHost: boolean
  /** Creates the backend. It is undefined if this version does not implement the backend. */
  readonly create?: (context: BackendContext) => Backend | Promise<Backend>
}

interface ProviderEntry {
  readonly summary: string
  /** Creates the provider. It is undefined if this version does not implement the provider. */
  readonly create?: (context: ProviderContext) => Provider
}

/** All backends, in order of preference. A pool that names no backend gets the first one that its host can run. */
export const BACKENDS: Readonly<Record<BackendType, BackendEntry>> = {
  k3s: {
    summary: 'k3s servers and agents in privileged pods of the host cluster.',
    needsRealHost: true,
    create: (context) => withVelero(createK3sBackend(context), context, { hasSyncer: false }),
  },
  embedded: {
    summary:
      "An API server on the operator's machine. It can [simulate workloads](../guides/embedded-clusters.md#how-embedded-clusters-work), or [run them in a container](../reference/containers.md).",
    needsRealHost: false,
    create: createEmbeddedBackend,
  },
  vkobe: {
    summary:
      'An API server of the version you name, in one unprivileged pod. The pods that you create in it run on the host cluster.',
    needsRealHost: true,
    create: (context) => withVelero(createVkobeBackend(context), context, { hasSyncer: true }),
  },
  k0s: { summary: 'k0s in pods of the host cluster. Use `capi` with k0smotron instead.', needsRealHost: true },
  capi: {
    summary: 'A cluster of [Cluster API](../guides/cluster-api.md), on any of its providers.',
    needsRealHost: true,
    create: createCapiBackend,
  },
  vcluster: {
    summary: 'A vcluster from its Helm chart. Instead, use `vkobe`, or `capi` with the vcluster provider.',
    needsRealHost: true,
  },
}

export const PROVIDERS: Readonly<Record<ProviderType, ProviderEntry>> = {
  reboot: {
    summary: 'The nodes of any Linux cluster. Kobe restarts each with a Job, and needs no cloud API.',
    create: createRebootProvider,
  },
  webhook: { summary: 'Any machine that your own script or service can control.', create: createWebhookProvider },
  simulated: {
    summary: 'The machines of simulated nodes. They exist only as entries in a ConfigMap.',
    create: createSimulatedProvider,
  },
  cloudstack: {
    summary: 'Virtual machines of [Apache CloudStack](../reference/cloudstack.md).',
    create: createCloudStackProvider,
  },
  awsAutoScaling: { summary: 'Instances of AWS Auto Scaling groups.', create: createAwsProvider },
  clusterApi: { summary: 'Machines in the MachineDeployments of Cluster API.', create: createClusterApiProvider },
}

export async function createBackends(host: { readonly real: boolean }, context: BackendContext): Promise<Backend[]> {
  const usable = Object.values(BACKENDS).filter(({ needsRealHost }) => (needsRealHost ? host.real : !context.stateless))
  return await Promise.all(usable.flatMap(({ create }) => create?.(context) ?? []))
}

export const createProviders = (context: ProviderContext): Provider[] =>
  Object.values(PROVIDERS).flatMap(({ create }) => create?.(context) ?? [])
