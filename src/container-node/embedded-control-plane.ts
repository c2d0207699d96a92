/** The API server of a node, and the objects that a new cluster has. */

import { NODE_CONTAINER, STORAGE_LIMIT_BYTES } from '../backends/embedded/records/member-record.ts'
import type { NodeStart } from '../backends/embedded/records/node-link.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import {
  type ControlPlaneOptions,
  createPki,
  issueServingCertificate,
  renderKubeconfig,
  startControlPlane,
} from '../control-plane/index.ts'
import type { Log } from '../kube/log.ts'
import { reachService, serviceRanges } from '../vkobe/server/services.ts'
import { COMPONENT_RIGHTS, createIdentities } from './identities.ts'
import type { JobReview } from './job-review.ts'
import type { NodeAccess } from './programs.ts'
import { CLUSTER_DOMAIN } from './programs.ts'
import type { ServiceRange } from './service-range.ts'
import { STORAGE_CLASS } from './volumes.ts'

const API_NAMES = ['', '.default', '.default.svc', `.default.svc.${CLUSTER_DOMAIN}`].map((rest) => `kubernetes${rest}`)
const DNS_PORTS = [
  { name: 'dns', port: 53, protocol: 'UDP' as const },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' as const },
]

/** Pods ask the node directly. Programs such as nginx are often configured with this name. */
export const DNS_SERVICE = {
  metadata: { namespace: 'kube-system', name: 'kube-dns', labels: { 'k8s-app': 'kube-dns' } },
  spec: { ports: DNS_PORTS },
}

export async function startApiServer(
  { record, pki: stored }: NodeStart,
  { address, services }: { readonly address: string; readonly services: ServiceRange },
  review: JobReview,
  log: Log,
): Promise<NodeAccess> {
  const { caCert, adminCert: cert, adminKey: key } = stored
  const { apiPort: port } = NODE_CONTAINER
  const [tls, front] = await Promise.all([
    issueServingCertificate({ ...stored, hosts: [address, record.name, services.apiServer, ...API_NAMES] }),
    createPki({ commonName: 'front-proxy', hosts: [] }),
  ])
  const identities = createIdentities(record.name)
  const options: ControlPlaneOptions = omitUndefined({
    host: '0.0.0.0',
    port,
    version: record.version,
    storage: { type: 'memory' },
    storageLimitBytes: STORAGE_LIMIT_BYTES.container,
    tls,
    clientCa: caCert,
    serviceRange: services.cidr,
    tokens: [...identities.values()],
    simulationReport: (isFinal: boolean) => review.report(isFinal),
    initialObjects: () => [
      COMPONENT_RIGHTS,
      { resource: 'storageclasses.storage.k8s.io', object: STORAGE_CLASS },
      ...serviceRanges([services.cidr]),
      ...endpointsAt(address, { namespace: 'default', name: 'kubernetes' }, [{ name: 'https', port, protocol: 'TCP' }]),
      ...endpointsAt(address, DNS_SERVICE.metadata, DNS_PORTS),
    ],
    admissionPlugins: { OwnerReferencesPermissionEnforcement: record.strictOwners === true },
    // The holder's pods reach the same addresses.
    webhooks: { allow: ['0.0.0.0/0'], unserved: 'fail', reachService },
    containers: {
      kubelet: { host: '127.0.0.1', port: 10250, ca: caCert, cert, key },
      frontProxy: { user: 'kubernetes-admin', ca: front.caCert, cert: front.adminCert, key: front.adminKey },
      hasOwnNode: true,
      onWebSocketInput: (pod: string) => review.noteWebSocketInput(pod),
    },
    onError: (err: unknown, context: string) => log.error({ err }, context),
  })
  await startControlPlane(options)
  const server = `https://127.0.0.1:${port}`
  return {
    address,
    pki: { ...stored, servingCert: tls.cert, servingKey: tls.key },
    kubeconfigOf: (component) =>
      renderKubeconfig({ name: record.name, server, caCert, token: identities.get(component)?.token ?? '' }),
  }
}

function endpointsAt(ip: string, { namespace, name }: Record<'namespace' | 'name', string>, ports: readonly object[]) {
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
