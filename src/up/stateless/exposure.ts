/** The addresses and certificates of a stateless operator, derived from its Service and Secrets. */
import { isIPv6 } from 'node:net'
import { SECRETS, SERVICES, type Service } from '../../api/core-resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { ConfigError } from '../../config.ts'
import type { ServingTls } from '../../http/serving-tls.ts'
import type { KubeClient } from '../../kube/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { secretText } from '../../kube/secret-data.ts'
import { hostOf } from '../../net/proxy.ts'
import { loadKeyPair, type PemSource, readCertificates } from '../listener-tls.ts'
import { issueFrom, isUsable } from '../serving-certificate.ts'
import { type Authority, ensureSharedAuthority } from './authority.ts'
import { SERVICE } from './names.ts'

export interface StatelessFlags {
  /** A `kubernetes.io/tls` Secret for the public URL. */
  readonly tlsSecret?: string
  /** A load balancer serves a publicly trusted certificate for the public URL. */
  readonly tlsOffload: boolean
  /** Where the address and CA are published, besides the operator's namespace. */
  readonly clientNamespaces: readonly string[]
}

export interface StatelessContext extends StatelessFlags {
  readonly client: KubeClient
  readonly namespace: string
  readonly publicUrl?: string
  readonly clock: Clock
}

export interface Exposure {
  readonly authority: Authority
  readonly tls: ServingTls & Required<Pick<ServingTls, 'internal' | 'publicUrl'>>
  readonly service: Service
  readonly serviceUrl: string
  /** The Service is a LoadBalancer that has no address yet. */
  readonly addressPending: boolean
}

/** Each replica issues its own certificate, so two versions with different names never overwrite each other's. */
export async function readExposure(context: StatelessContext, previous?: Exposure): Promise<Exposure> {
  const { client, namespace, clock } = context
  const service = await getIfPresent(client, SERVICES, { namespace, name: SERVICE })
  if (service === undefined) {
    throw new ConfigError(`--stateless needs the Service ${namespace}/${SERVICE}, which the Helm chart creates`)
  }
  const authority = await ensureSharedAuthority(client, namespace, previous?.authority)
  const serviceHost = `${SERVICE}.${namespace}.svc`
  const serviceUrl = urlOf(serviceHost, service)
  const publicUrl = context.publicUrl?.replace(/\/+$/, '') ?? loadBalancerUrl(service) ?? serviceUrl
  const publicHost = hostOf(new URL(publicUrl))
  const names = ['localhost', SERVICE, `${SERVICE}.${namespace}`, serviceHost, `${serviceHost}.cluster.local`]
  const hosts = names.filter((name) => name !== publicHost)
  const covered = [...hosts, publicHost]
  const kept = previous?.tls.internal
  const own =
    kept?.ca === authority.caCert && isUsable(kept, covered, clock.now())
      ? kept
      : await issueFrom(authority, covered, clock.now())
  const { cert, key, ca } = (await readGivenCertificate(context, publicHost)) ?? own
  return {
    authority,
    service,
    serviceUrl,
    tls: omitUndefined({ cert, key, ca: context.tlsOffload ? undefined : ca, publicUrl, internal: { ...own, hosts } }),
    addressPending: service.spec?.type === 'LoadBalancer' && publicUrl === serviceUrl,
  }
}

const urlOf = (host: string, { spec }: Service): string =>
  new URL(`https://${isIPv6(host) ? `[${host}]` : host}:${spec?.ports?.[0]?.port ?? 443}`).origin

function loadBalancerUrl(service: Service): string | undefined {
  const [ingress] = service.status?.loadBalancer?.ingress ?? []
  const host = ingress?.hostname ?? ingress?.ip
  return host === undefined ? undefined : urlOf(host, service)
}

async function readGivenCertificate(context: StatelessContext, host: string): Promise<ServingTls | undefined> {
  const { client, namespace, tlsSecret: name, clock } = context
  if (name === undefined) return undefined
  const secret = await client.get(SECRETS, { namespace, name })
  const source = (key: string): PemSource => ({
    flag: '--tls-secret',
    name: `${name} (${key})`,
    read: () => secretText(secret, key) ?? '',
  })
  const pair = loadKeyPair(source('tls.crt'), source('tls.key'), host, clock.now())
  return secretText(secret, 'ca.crt') === undefined ? pair : { ...pair, ca: readCertificates(source('ca.crt')).pem }
}
