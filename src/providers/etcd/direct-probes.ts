/** Probes etcd, with a client certificate, and the API server on the same machine, by connecting directly to the machine's address. */

import { type EtcdAccess, EtcdError, type ListedMember, listMembers } from '../../net/etcd.ts'
import { RequestError, type RequestOptions, request } from '../../net/request.ts'
import { ProviderError } from '../provider.ts'
import { oneLine } from '../response-parser.ts'

/** Access to the etcd member on one machine. Its methods throw ProviderError. */
export interface EtcdProbe {
  /** Returns the body of etcd's `/health`, whatever the HTTP status is. */
  health(): Promise<string>
  members(): Promise<readonly ListedMember[]>
}

export interface DirectEtcd extends EtcdProbe {
  call<T>(method: (access: EtcdAccess) => Promise<T>): Promise<T>
}

export interface Probes<Host, Etcd = EtcdProbe> {
  etcd(host: Host): Etcd
  /**
   * Returns the body of the API server's `/readyz`. Like the kubelet's probe, it sends no credentials and does not
   * verify the certificate.
   */
  readyz(host: Host): Promise<string>
}

export const PROBE_TIMEOUT_SECONDS = 4

/** Creates the probes. `secret` returns the value of a key in the Secret that has etcd's CA and client certificate. */
export function directProbes<Host>(
  secret: (key: string) => string,
  { etcdPort, apiServerPort }: { readonly etcdPort: number; readonly apiServerPort: number },
  addressOf: (host: Host) => string,
): Probes<Host, DirectEtcd> {
  const tls = { ca: secret('ca.crt'), clientCertificate: { cert: secret('tls.crt'), key: secret('tls.key') } }
  return {
    etcd(host) {
      const url = (): string => `https://${addressOf(host)}:${etcdPort}`
      const access = { tls: { ca: tls.ca, ...tls.clientCertificate }, timeoutSeconds: PROBE_TIMEOUT_SECONDS }
      const call: DirectEtcd['call'] = (method) =>
        method({ ...access, endpoints: [url()] }).catch((error: unknown) => {
          throw error instanceof EtcdError ? etcdFailure(error.message, error.code) : error
        })
      return { call, health: () => fetchText(`${url()}/health`, tls), members: () => call(listMembers) }
    },
    readyz: (host) => fetchText(`https://${addressOf(host)}:${apiServerPort}/readyz`, { skipVerification: true }),
  }
}

/** Converts a failed etcd call. The gRPC codes 7 (PermissionDenied) and 16 (Unauthenticated) are Refused, and all others Transient. */
export const etcdFailure = (message: string, code: unknown): ProviderError =>
  new ProviderError(code === 7 || code === 16 ? 'Refused' : 'Transient', `etcd on ${oneLine(message)}`)

type Tls = Pick<RequestOptions, 'ca' | 'clientCertificate' | 'skipVerification'>

async function fetchText(url: string, tls: Tls): Promise<string> {
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_SECONDS * 1000)
  try {
    return (await request(url, { ...tls, signal, proxy: undefined, maxResponseBytes: 1 << 20 })).text
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    const why = signal.aborted ? `no answer within ${PROBE_TIMEOUT_SECONDS} s` : oneLine(String(error.cause))
    throw new ProviderError('Transient', `${url}: ${why}`, { cause: error })
  }
}
