/** How the operator reaches the API server of a member. */
import { isIPv6 } from 'node:net'
import { NAMESPACES, type Namespace, SECRETS, SERVICES, type Service } from '../../../api/builtin/core.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import { createGuestClient } from '../../../kube/client/kube-client.ts'
import { renderKubeconfig } from '../../../pki/index.ts'
import { BackendError } from '../../backend.ts'
import { findOwn, GUEST_KIND, type HostMember, recorded, secretValue } from './member.ts'

const REQUEST_TIMEOUT_MS = 5000

/** @throws BackendError NotFound, or NotReady while the Service has no address */
export async function guestAccess(member: HostMember): Promise<{ server: string; kubeconfig: string }> {
  const { name } = member.target
  const authorities = await findOwn(member, SECRETS, 'authorities')
  const service = await findOwn(member, SERVICES, member.driver.apiService)
  if (authorities === undefined || service === undefined) throw new BackendError('NotFound', `${name} does not exist`)
  // Once recorded the URL stays, so that probes test the address that leases use.
  const server = recorded(member, GUEST_KIND)[0]?.name ?? serverUrl(member, service)
  if (server === undefined) {
    const message = `the host has not given ${service.spec?.type} Service ${service.metadata.name} an address yet`
    throw new BackendError('NotReady', message)
  }
  const kubeconfig = renderKubeconfig({
    name,
    server,
    // The address is assigned after the certificate's names are chosen.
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
    // Servers are sorted last by name.
    return urlOf(host.cached(PODS, target.uid).at(-1)?.status?.hostIP, port?.nodePort)
  }
  const [ingress] = status?.loadBalancer?.ingress ?? []
  return urlOf(type === 'LoadBalancer' ? (ingress?.ip ?? ingress?.hostname) : spec?.clusterIP, port?.port)
}

function urlOf(host: string | undefined, port: number | undefined): string | undefined {
  return host && port ? `https://${isIPv6(host) ? `[${host}]` : host}:${port}` : undefined
}

/**
 * The guest's `kube-system`. Its UID changes exactly when the guest's data is lost.
 * @throws KubeError unless the API server is ready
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
