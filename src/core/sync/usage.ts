/**
 * Builds the guest's `metrics.k8s.io` objects from the host's measurements, for only the guest's pods and nodes and
 * under their guest names.
 */
import { loopbackApi, METRICS_GROUP, METRICS_VERSION, metricsReader } from '../../api/aggregated-api.ts'
import type { Node } from '../../api/builtin/node.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import type { KubeObject, ObjectMeta } from '../../api/resource.ts'
import { isSynced, SYNCED_LABEL } from './names.ts'
import { isHostCopy } from './plan.ts'
import { METRICS_SERVICE } from './server-settings.ts'

type Usage = Readonly<Record<string, string>>

/** A PodMetrics or a NodeMetrics. */
export interface Measured {
  readonly metadata: ObjectMeta
  readonly timestamp?: string
  readonly window?: string
  readonly usage?: Usage | undefined
  readonly containers?: readonly { readonly name: string; readonly usage: Usage }[] | undefined
}

function renamed({ metadata: { name, namespace, labels } }: KubeObject, measured: Measured) {
  const { metadata, timestamp, window } = measured
  return { metadata: { name, namespace, labels, creationTimestamp: metadata.creationTimestamp }, timestamp, window }
}

/**
 * Returns the PodMetrics of a guest pod, without the containers that the host has added. Returns undefined if there is
 * no measurement, or the host pod belongs to an earlier pod of the same name.
 */
export function podUsage(guest: Pod, host: Pod | undefined, measured: Measured | undefined): object | undefined {
  if (host === undefined || measured === undefined || !isHostCopy(host, guest)) return undefined
  const { containers, initContainers = [], ephemeralContainers = [] } = guest.spec
  const names = [...containers, ...initContainers, ...ephemeralContainers].map(({ name }) => name)
  return { ...renamed(guest, measured), containers: measured.containers?.filter(({ name }) => names.includes(name)) }
}

export const nodeUsage = (guest: Node, measured: Measured | undefined): object | undefined =>
  measured !== undefined && isSynced(guest) ? { ...renamed(guest, measured), usage: measured.usage } : undefined

/**
 * Returns the objects that make the guest's API server forward `metrics.k8s.io` to the syncer, and the role that lets a
 * namespace's viewers read it.
 */
export function metricsObjects(port: number, caBundle: string) {
  const labels = { [SYNCED_LABEL]: 'true' }
  return {
    ...loopbackApi(
      { group: METRICS_GROUP, version: METRICS_VERSION, service: METRICS_SERVICE, port, caBundle },
      labels,
    ),
    role: metricsReader(labels),
  }
}
