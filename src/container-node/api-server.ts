/** The API server of a node, and the objects that a new cluster has. */
import { type MemberRecord, NODE_CONTAINER, STORAGE_LIMIT_BYTES } from '../backends/embedded/records/member-record.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import {
  type ControlPlaneOptions,
  createPki,
  issueServingCertificate,
  type Pki,
  renderKubeconfig,
  startControlPlane,
} from '../control-plane/index.ts'
import type { Log } from '../kube/log.ts'
import { reachService, serviceRanges } from '../vkobe/server/services.ts'
import { STORAGE_CLASS } from './volumes.ts'

export interface NodeAccess {
  readonly address: string
  /** Its serving certificate has the node's address. All programs of the node use the administrator's certificate. */
  readonly pki: Pki
  readonly kubeconfig: string
}

export const CLUSTER_DOMAIN = 'cluster.local'
const API_NAMES = ['', '.default', '.default.svc', `.default.svc.${CLUSTER_DOMAIN}`].map((rest) => `kubernetes${rest}`)
const DNS_PORTS = [
  { name: 'dns', port: 53, protocol: 'UDP' as const },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' as const },
]

/** Pods ask the node directly. Programs such as nginx are often configured with this name. */
export const DNS_SERVICE = {
  metadata: { namespace: 'kube-system', name: 'kube-dns', labels: { 'k8s-app': 'kube-dns' } },
  spec: { clusterIP: '10.96.0.10', ports: DNS_PORTS },
}

export async function startApiServer(
  record: MemberRecord,
  stored: Pki,
  address: string,
  log: Log,
): Promise<NodeAccess> {
  const { caCert, adminCert: cert, adminKey: key } = stored
  const { apiPort: port } = NODE_CONTAINER
  const [tls, front] = await Promise.all([
    issueServingCertificate({ ...stored, hosts: [address, record.name, '10.96.0.1', ...API_NAMES] }),
    createPki({ commonName: 'front-proxy', hosts: [] }),
  ])
  const options: ControlPlaneOptions = omitUndefined({
    host: '0.0.0.0',
    port,
    version: record.version,
    storage: { type: 'memory' },
    storageLimitBytes: STORAGE_LIMIT_BYTES.container,
    tls,
    clientCa: caCert,
    initialObjects: () => [
      { resource: 'storageclasses.storage.k8s.io', object: STORAGE_CLASS },
      ...serviceRanges(['10.96.0.0/12']),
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
    },
    onError: (err: unknown, context: string) => log.error({ err }, context),
  })
  await startControlPlane(options)
  const server = `https://127.0.0.1:${port}`
  return {
    address,
    pki: { ...stored, servingCert: tls.cert, servingKey: tls.key },
    kubeconfig: renderKubeconfig({ name: record.name, server, caCert, clientCert: cert, clientKey: key }),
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
