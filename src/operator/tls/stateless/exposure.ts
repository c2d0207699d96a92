/** Derives the URLs and certificates of an operator that runs with `--stateless` from its Service and Secrets. */
import { isIPv6 } from 'node:net'
import { SECRETS, SERVICES, type Service } from '../../../api/builtin/core.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { parseCertificates, type UserFile } from '../../../client/user-file.ts'
import { ConfigError } from '../../../config.ts'
import type { ServingTls } from '../../../http/serving-tls.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import { secretText } from '../../../kube/secret-data.ts'
import { hostOf } from '../../../net/proxy.ts'
import type { TlsContext } from '../authority/ensure-authority.ts'
import { certificateEnds } from '../certificate-ends.ts'
import { loadKeyPair } from '../listener-tls.ts'
import { ensureSelfIssued, type SelfIssued } from '../serving-certificate.ts'
import { type LoadedTls, reloadFailure } from '../tls-refresh.ts'
import { SERVICE } from './names.ts'
import { secretStore } from './secret-store.ts'

export interface StatelessFlags {
  /** The name of a `kubernetes.io/tls` Secret with the certificate for the public URL. */
  readonly tlsSecret?: string
  /** Whether a load balancer terminates TLS for the public URL, with a publicly trusted certificate. */
  readonly tlsOffload: boolean
  /** Namespaces in which the address and CA are published, besides the operator's own. */
  readonly clientNamespaces: readonly string[]
}

export interface StatelessContext extends StatelessFlags, TlsContext {
  readonly client: KubeClient
  readonly namespace: string
  readonly publicUrl?: string
}

export interface Exposure {
  readonly own: SelfIssued
  /** The certificate that the administrator provided with `--tls-secret`, if any. */
  readonly given: ServingTls | undefined
  readonly tls: LoadedTls & Required<Pick<ServingTls, 'internal' | 'publicUrl'>>
  readonly service: Service
  readonly serviceUrl: string
  /** Whether the Service is a LoadBalancer that has no address yet. */
  readonly addressPending: boolean
}

/**
 * Returns the operator's current URLs and certificates. Each replica issues its own serving certificate, so that two
 * replicas with different host names, as during an upgrade, never overwrite each other's.
 */
export async function readExposure(context: StatelessContext, previous?: Exposure): Promise<Exposure> {
  const { client, namespace } = context
  const service = await getIfPresent(client, SERVICES, { namespace, name: SERVICE })
  if (service === undefined) {
    throw new ConfigError(`--stateless needs the Service ${namespace}/${SERVICE}, which the Helm chart creates`)
  }
  const serviceHost = `${SERVICE}.${namespace}.svc`
  const serviceUrl = urlOf(serviceHost, service)
  const publicUrl = context.publicUrl?.replace(/\/+$/, '') ?? loadBalancerUrl(service) ?? serviceUrl
  const publicHost = hostOf(new URL(publicUrl))
  const names = ['localhost', SERVICE, `${SERVICE}.${namespace}`, serviceHost, `${serviceHost}.cluster.local`]
  const hosts = names.filter((name) => name !== publicHost)
  const own = await ensureSelfIssued(secretStore(client, namespace), [...hosts, publicHost], context, previous?.own)
  // On a refresh, an invalid `--tls-secret` only causes a warning, so that Kobe's own certificate is still renewed.
  const given = await readGivenCertificate(context, publicHost).catch((error: unknown) => {
    if (previous === undefined) throw error
    context.warn(reloadFailure(error))
    return previous.given
  })
  const { cert, key, ca } = given ?? own
  const internal = { cert: own.cert, key: own.key, ca: own.ca, hosts }
  const ends = certificateEnds(own, given)
  return {
    own,
    given,
    service,
    serviceUrl,
    tls: omitUndefined({ cert, key, ca: context.tlsOffload ? undefined : ca, publicUrl, internal, ends }),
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
  const source = (key: string): UserFile => ({
    name: `--tls-secret ${name} (${key})`,
    text: secretText(secret, key) ?? '',
  })
  const pair = loadKeyPair(source('tls.crt'), source('tls.key'), host, clock.now())
  return secretText(secret, 'ca.crt') === undefined ? pair : { ...pair, ca: parseCertificates(source('ca.crt')) }
}
