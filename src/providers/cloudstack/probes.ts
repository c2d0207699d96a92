/** Probes etcd and the API server on a VM, either directly with a client certificate or with curl over SSH. */

import { Type } from '@sinclair/typebox'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import type { ListedMember } from '../../net/etcd.ts'
import { directProbes, etcdFailure, PROBE_TIMEOUT_SECONDS, type Probes } from '../etcd/direct-probes.ts'
import { ProviderError } from '../provider.ts'
import { responseParser } from '../response-parser.ts'
import type { CloudStackClient } from './client.ts'
import type { Vm } from './responses.ts'
import { addressOf, remoteShell, requireSsh } from './ssh.ts'

const CURL = `curl --silent --show-error --noproxy '*' --max-time ${PROBE_TIMEOUT_SECONDS}`

/**
 * The shell script that calls etcd on a VM. It uses kubeadm's client certificate if the certificate folder exists, and
 * otherwise plain HTTP, because the external etcd that CloudStack sets up has no TLS.
 */
const ETCD_SCRIPT = `dir=$1 address=$2; shift 2
[ -d "$dir" ] || exec ${CURL} "$@" "http://$address"
exec sudo -n ${CURL} --cacert "$dir/ca.crt" --cert "$dir/healthcheck-client.crt" --key "$dir/healthcheck-client.key" "$@" "https://$address"`

const invalid = (problem: string) => new ProviderError('Transient', `invalid response from etcd: ${problem}`)
const Text = Type.String({ default: '' })
const parseMembers = responseParser(
  Type.Object({
    members: Type.Array(
      Type.Object({
        ID: Text,
        name: Text,
        peerURLs: Type.Array(Type.String()),
        isLearner: Type.Boolean({ default: false }),
      }),
    ),
  }),
  invalid,
)

/** Parses the member list from etcd's JSON gateway, which is used because curl cannot speak gRPC. */
function membersIn(text: string, vm: Vm): ListedMember[] {
  const body = parseJson(text)
  if (isRecord(body) && body['code'] === undefined) return parseMembers(body).members
  const { code, message = text } = isRecord(body) ? body : {}
  throw etcdFailure(`${vm.name}: ${message}`, code)
}

export async function probesFor(cloud: CloudStackClient, vms: readonly Vm[]): Promise<Probes<Vm>> {
  const { etcdSecretRef, etcdPort, apiServerPort } = cloud.settings
  if (etcdSecretRef !== undefined)
    return directProbes(await cloud.secretKeys(etcdSecretRef.name), cloud.settings, addressOf)
  const { etcdCertificateDir } = requireSsh(cloud)
  const shell = await remoteShell(cloud, vms)
  const curl = (vm: Vm, path: string, ...flags: string[]) =>
    shell(vm, ETCD_SCRIPT, [etcdCertificateDir, `${addressOf(vm)}:${etcdPort}${path}`, ...flags])
  return {
    etcd: (vm) => ({
      health: () => curl(vm, '/health'),
      members: async () => membersIn(await curl(vm, '/v3/cluster/member/list', '--data', '{"linearizable":true}'), vm),
    }),
    readyz: (vm) => shell(vm, `${CURL} --insecure "$1"`, [`https://${addressOf(vm)}:${apiServerPort}/readyz`]),
  }
}
