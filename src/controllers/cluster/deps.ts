/** Dependencies of the managed cluster controllers, built once by the composition root. */
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { OwnWrites } from '../../kube/cache/own-writes.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import type { ControllerMetrics } from '../../kube/controller/controller-metrics.ts'
import type { EventRecorder } from '../../kube/events/event-recorder.ts'
import type { Log } from '../../kube/log.ts'
import type { Provider } from '../../providers/provider.ts'
import type { CrdGuard } from '../crd-guard.ts'
import type { NodeCaches } from './caches.ts'
import type { HealthMonitor } from './health/monitor.ts'
import type { NodeMeter } from './meter.ts'
import type { ProviderLinks } from './provider/provider-link.ts'
import type { Sessions } from './sessions.ts'

export interface NodeDeps {
  /** Of the API server that holds the ManagedClusters. */
  readonly client: KubeClient
  readonly caches: NodeCaches
  /** Shared, so that the two controllers see each other's writes at once. */
  readonly own: { readonly clusters: OwnWrites<ManagedCluster>; readonly operations: OwnWrites<NodeOperation> }
  /** Connections to the clusters themselves. */
  readonly sessions: Sessions
  /** What runs machines, by type. */
  readonly providers: ReadonlyMap<string, Provider>
  /** Every call to a provider goes through these. */
  readonly providerLinks: ProviderLinks
  /** Health checks that the clusters name. */
  readonly health: HealthMonitor
  /** Name of the Node that this process runs on: it goes last. */
  readonly ownNode?: string
  /** The HTTP proxy for notifications to this URL, if any. */
  readonly proxyFor: (url: URL) => URL | undefined
  readonly clock: Clock
  readonly log: Log
  readonly recorder: EventRecorder
  readonly meter: NodeMeter
  readonly crdGuard: CrdGuard
  /** By the name of the controller. */
  readonly metrics: (controller: string) => ControllerMetrics
  /** In [0, 1). */
  readonly random: () => number
}
