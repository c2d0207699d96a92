/** Creates the objects that every new cluster in a container starts with, under Kobe's own control plane or the upstream one. */

import { loopbackApi, METRICS_GROUP, METRICS_VERSION, metricsReader } from '../../../api/aggregated-api.ts'
import type { OtherFields } from '../../../api/builtin/common.ts'
import { ENDPOINTS, SERVICES } from '../../../api/builtin/core.ts'
import { API_SERVICES } from '../../../api/builtin/extensions.ts'
import { ENDPOINT_SLICES } from '../../../api/builtin/networking.ts'
import { CLUSTER_ROLES } from '../../../api/builtin/rbac.ts'
import { STORAGE_CLASSES } from '../../../api/builtin/storage.ts'
import { LAST_APPLIED } from '../../../api/last-applied.ts'
import { NODE_API_GROUP, OWN_APIS_PORT } from '../../../api/node-api.ts'
import type { DraftObject, ResourceType } from '../../../api/resource.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { Cluster } from './cluster.ts'
import { OWN_SERVICE } from './cluster.ts'
import { STORAGE_CLASS } from './volumes.ts'

export const DNS_PORTS = [
  { name: 'dns', port: 53, protocol: 'UDP' as const },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' as const },
]

/**
 * The `kube-dns` Service. Pods send their queries directly to the node, but programs such as nginx are often configured
 * with this Service's name.
 */
export const DNS_SERVICE = {
  metadata: { namespace: 'kube-system', name: 'kube-dns', labels: { 'k8s-app': 'kube-dns' } },
  spec: { ports: DNS_PORTS },
}

export async function createFirstObjects(
  client: KubeClient,
  { control, services, pki, isUpstream }: Cluster,
): Promise<void> {
  const served = { service: OWN_SERVICE, port: OWN_APIS_PORT, caBundle: btoa(pki.caCert) }
  const own = loopbackApi({ ...served, group: NODE_API_GROUP, version: 'v1' })
  const { apiService: metrics } = loopbackApi({ ...served, group: METRICS_GROUP, version: METRICS_VERSION })
  // With the last-applied annotation, a user's `kubectl apply` of the real metrics-server also removes Kobe's port and
  // CA from the APIService.
  const annotations = { [LAST_APPLIED]: JSON.stringify(metrics) }
  const create = (type: ResourceType, object: DraftObject & OtherFields): Promise<unknown> =>
    client.create(type, object)
  await create(SERVICES, own.service)
  await Promise.all([
    create(API_SERVICES, own.apiService),
    create(API_SERVICES, { ...metrics, metadata: { ...metrics.metadata, annotations } }),
    create(CLUSTER_ROLES, metricsReader()),
    create(STORAGE_CLASSES, { ...STORAGE_CLASS, volumeBindingMode: isUpstream ? 'WaitForFirstConsumer' : 'Immediate' }),
    create(SERVICES, { ...DNS_SERVICE, spec: { ...DNS_SERVICE.spec, clusterIP: services.dns } }),
  ])
  // The endpoints are created after their Service, because the endpoints controller deletes endpoints whose Service it does not find.
  for (const { object } of endpointsAt(control.address, DNS_SERVICE.metadata, DNS_PORTS))
    await create(object.kind === 'Endpoints' ? ENDPOINTS : ENDPOINT_SLICES, object)
}

export function endpointsAt(
  ip: string,
  { namespace, name }: Record<'namespace' | 'name', string>,
  ports: readonly object[],
) {
  const labelled = (label: string, value: string) => ({ metadata: { namespace, name, labels: { [label]: value } } })
  const endpoints = {
    ...labelled('endpointslice.kubernetes.io/skip-mirror', 'true'),
    subsets: [{ addresses: [{ ip }], ports }],
  }
  const slice = {
    ...labelled('kubernetes.io/service-name', name),
    addressType: 'IPv4',
    endpoints: [{ addresses: [ip], conditions: { ready: true } }],
    ports,
  }
  return [
    { resource: 'endpoints', object: { apiVersion: 'v1', kind: 'Endpoints', ...endpoints } },
    {
      resource: 'endpointslices.discovery.k8s.io',
      object: { apiVersion: 'discovery.k8s.io/v1', kind: 'EndpointSlice', ...slice },
    },
  ]
}
