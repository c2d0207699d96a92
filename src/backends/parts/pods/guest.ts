/** Connects the operator to the API server of a member that runs in pods. */
import { isIPv6 } from 'node:net'
import { NAMESPACES, type Namespace, SECRETS, SERVICES, type Service } from '../../../api/builtin/core.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import { createGuestClient } from '../../../kube/client/kube-client.ts'
import { renderKubeconfig } from '../../../pki/index.ts'
import { BackendError } from '../../backend.ts'
import { findOwn, GUEST_KIND, type HostMember, recorded, secretValue } from './member.ts'

const REQUEST_TIMEOUT_MS = 5000

/**
 * Returns the URL of a member's API server and its admin kubeconfig.
 * @throws BackendError with the code NotFound if the member's objects are missing, or NotReady while its Service has no
 * address.
 */
export async function guestAccess(member: HostMember): Promise<{ server: string; kubeconfig: string }> {
  const { name } = member.target
  const authorities = await findOwn(member, SECRETS, 'authorities')
  const service = await findOwn(member, SERVICES, member.driver.apiService)
  if (authorities === undefined || service === undefined) throw new BackendError('NotFound', `${name} does not exist`)
  // The URL in the creation manifest takes precedence, so that probes test the same address that leases use.
  const server = recorded(member, GUEST_KIND)[0]?.name ?? serverUrl(member, service)
  if (server === undefined) {
    const message = `the host has not given ${service.spec?.type} Service ${service.metadata.name} an address yet`
    throw new BackendError('NotReady', message)
  }
  const kubeconfig = renderKubeconfig({
    name,
    server,
    // The certificate is verified against the Service's DNS name, because the address is assigned only after the
    // certificate's names are chosen.
    tlsServerName: `${service.metadata.name}.${member.host.name}.svc`,
    caCert: secretValue(authorities, 'server-ca.crt'),
    clientCert: secretValue(authorities, 'admin.crt'),
    clientKey: secretValue(authorities, 'admin.key'),
  })
  return { server, kubeconfig }
}

function serverUrl({ host, target, inCluster }: HostMember, { spec, status }: Service): string | undefined {
  const type = inCluster ? 'ClusterIP' : spec?.type
  const [port] = spec?.ports ?? []
  if (type === 'NodePort') {
    // The last pod by name is a server, because "server" sorts after "agent".
    return urlOf(host.cached(PODS, target.uid).at(-1)?.status?.hostIP, port?.nodePort)
  }
  const [ingress] = status?.loadBalancer?.ingress ?? []
  return urlOf(type === 'LoadBalancer' ? (ingress?.ip ?? ingress?.hostname) : spec?.clusterIP, port?.port)
}

function urlOf(host: string | undefined, port: number | undefined): string | undefined {
  return host && port ? `https://${isIPv6(host) ? `[${host}]` : host}:${port}` : undefined
}

/**
 * Returns the guest cluster's `kube-system` namespace. A change of its UID shows that the guest's data was lost.
 * @throws KubeError if the API server is not ready.
 */
export async function systemNamespace(kubeconfig: string): Promise<Namespace> {
  const client = createGuestClient(kubeconfig, REQUEST_TIMEOUT_MS)
  try {
    await client.raw('GET', '/readyz')
    return await client.get(NAMESPACES, { name: 'kube-system' })
  } finally {
    client.close()
  }
}
