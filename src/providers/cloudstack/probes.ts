/** The two ways to reach etcd and the API server on a VM: directly with a client certificate, or with curl over SSH. */
import { RequestError, type RequestOptions, request } from '../../net/request.ts'
import { ProviderError } from '../provider.ts'
import { oneLine } from '../response-parser.ts'
import type { CloudStackClient } from './client.ts'
import type { Vm } from './responses.ts'
import { addressOf, remoteShell, requireSsh } from './ssh.ts'

/** Each resolves with the response body, whatever the status. @throws ProviderError */
export interface Probes {
  /** A POST if there is a body. */
  etcd(vm: Vm, path: string, body?: string): Promise<string>
  /** Like the kubelet's probe, it sends no credentials and does not verify the certificate. */
  readyz(vm: Vm): Promise<string>
}

const TIMEOUT_SECONDS = 4
const CURL = `curl --silent --show-error --noproxy '*' --max-time ${TIMEOUT_SECONDS}`

/** kubeadm's etcd wants a client certificate; the external etcd that CloudStack sets up has no TLS. */
const ETCD_SCRIPT = `dir=$1 address=$2; shift 2
[ -d "$dir" ] || exec ${CURL} "$@" "http://$address"
exec sudo -n ${CURL} --cacert "$dir/ca.crt" --cert "$dir/healthcheck-client.crt" --key "$dir/healthcheck-client.key" "$@" "https://$address"`

export async function probesFor(cloud: CloudStackClient, vms: readonly Vm[]): Promise<Probes> {
  const { etcdSecretRef, etcdPort, apiServerPort } = cloud.settings
  const readyzUrl = (vm: Vm): string => `https://${addressOf(vm)}:${apiServerPort}/readyz`
  if (etcdSecretRef !== undefined) {
    const secret = await cloud.secretKeys(etcdSecretRef.name)
    const tls = { ca: secret('ca.crt'), clientCertificate: { cert: secret('tls.crt'), key: secret('tls.key') } }
    return {
      etcd: (vm, path, body) => fetchText(`https://${addressOf(vm)}:${etcdPort}${path}`, tls, body),
      readyz: (vm) => fetchText(readyzUrl(vm), { skipVerification: true }),
    }
  }
  const { etcdCertificateDir } = requireSsh(cloud)
  const shell = await remoteShell(cloud, vms)
  return {
    etcd: (vm, path, body) =>
      shell(vm, ETCD_SCRIPT, [
        etcdCertificateDir,
        `${addressOf(vm)}:${etcdPort}${path}`,
        ...(body ? ['--data', body] : []),
      ]),
    readyz: (vm) => shell(vm, `${CURL} --insecure "$1"`, [readyzUrl(vm)]),
  }
}

type Tls = Pick<RequestOptions, 'ca' | 'clientCertificate' | 'skipVerification'>

async function fetchText(url: string, tls: Tls, body?: string): Promise<string> {
  const signal = AbortSignal.timeout(TIMEOUT_SECONDS * 1000)
  try {
    return (await request(url, { ...tls, body, signal, proxy: undefined, maxResponseBytes: 1 << 20 })).text
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    const why = signal.aborted ? `no answer within ${TIMEOUT_SECONDS} s` : oneLine(String(error.cause))
    throw new ProviderError('Transient', `${url}: ${why}`, { cause: error })
  }
}
