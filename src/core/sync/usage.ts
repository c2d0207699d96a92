/** The guest's `metrics.k8s.io`: what the host has measured, for the guest's own pods and nodes and under their names. */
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

/** The host pod may be that of an earlier pod of the same name, and may have containers that the host has added. */
export function podUsage(guest: Pod, host: Pod | undefined, measured: Measured | undefined): object | undefined {
  if (host === undefined || measured === undefined || !isHostCopy(host, guest)) return undefined
  const { containers, initContainers = [], ephemeralContainers = [] } = guest.spec
  const names = [...containers, ...initContainers, ...ephemeralContainers].map(({ name }) => name)
  return { ...renamed(guest, measured), containers: measured.containers?.filter(({ name }) => names.includes(name)) }
}

export const nodeUsage = (guest: Node, measured: Measured | undefined): object | undefined =>
  measured !== undefined && isSynced(guest) ? { ...renamed(guest, measured), usage: measured.usage } : undefined

/** What makes the guest's API server pass that API to the syncer, and lets those who may view a namespace read it. */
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
