/** Asks each VM that hosts etcd for its own health, and a healthy one for the member list. */
import { Type } from '@sinclair/typebox'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import { type EtcdHealth, type EtcdMember, isProviderError, ProviderError } from '../provider.ts'
import { oneLine, responseParser } from '../response-parser.ts'
import type { Instance } from './inventory.ts'
import type { Probes } from './probes.ts'
import type { Vm } from './responses.ts'

const parseMembers = responseParser(
  Type.Object({
    members: Type.Array(
      Type.Object({
        // A member that has been added but never started has no name.
        name: Type.String({ default: '' }),
        peerURLs: Type.Array(Type.String()),
        isLearner: Type.Boolean({ default: false }),
      }),
    ),
  }),
  (problem) => new ProviderError('Transient', `invalid member list from etcd: ${problem}`),
)

export async function etcdHealth(probes: Probes, instances: readonly Instance[]): Promise<EtcdHealth> {
  const type = instances.some(({ machine }) => machine.type === 'etcd') ? 'etcd' : 'control'
  const hosts = await Promise.all(
    instances
      .filter(({ machine }) => machine.type === type)
      .map(async (instance) => ({ vm: instance.vm, member: memberOn(instance.vm, await problemOf(probes, instance)) })),
  )
  const source = hosts.find(({ member }) => member.healthy)
  if (source === undefined) return { members: hosts.map(({ member }) => member) }
  const { members } = parseMembers(parseJson(await probes.etcd(source.vm, '/v3/cluster/member/list', '{}')))
  const unmatched = new Set(hosts)
  return {
    members: members.map(({ name, peerURLs, isLearner }) => {
      const host = [...unmatched].find(({ vm }) => isHostOf(vm, name, peerURLs))
      const voter = !isLearner
      if (host === undefined)
        return { name: oneLine(name || peerURLs.join()), voter, healthy: false, message: 'it is on none of the VMs' }
      // A stale member of the same name must not count the VM's health twice.
      unmatched.delete(host)
      return { ...host.member, voter }
    }),
  }
}

const isHostOf = (vm: Vm, name: string, peerURLs: readonly string[]): boolean =>
  name.toLowerCase() === vm.name.toLowerCase() ||
  peerURLs.some((url) => vm.nic.some(({ ipaddress = '' }) => ipaddress === URL.parse(url)?.hostname))

const memberOn = ({ id, name }: Vm, problem: string | undefined): EtcdMember => ({
  name,
  machineId: id,
  voter: true,
  healthy: problem === undefined,
  message: problem ?? 'healthy',
})

/** `/health` covers alarms, the presence of a leader and a quorum read. */
async function problemOf(probes: Probes, { vm, machine }: Instance): Promise<string | undefined> {
  if (machine.state !== 'Running') return `its VM is ${machine.state}`
  try {
    const text = await probes.etcd(vm, '/health')
    const body = parseJson(text)
    return isRecord(body) && body['health'] === 'true' ? undefined : `etcd reports ${oneLine(text)}`
  } catch (error) {
    if (isProviderError(error)) return error.message
    throw error
  }
}
