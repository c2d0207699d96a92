import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import { findLeader, moveLeader, removeMember } from '../../net/etcd.ts'
import { type EtcdHealth, type EtcdMember, isProviderError, type Machine, ProviderError } from '../provider.ts'
import { oneLine } from '../response-parser.ts'
import type { DirectEtcd, EtcdProbe } from './direct-probes.ts'

export interface EtcdHost<Etcd = EtcdProbe> {
  readonly machine: Pick<Machine, 'id' | 'name' | 'state'>
  /** The machine's host names and addresses. An etcd member is on this machine if one of them is its name or is in one of its peer URLs. */
  readonly aliases: readonly (string | undefined)[]
  readonly etcd: Etcd
}

interface Located<Host> {
  readonly id: string
  readonly member: EtcdMember
  readonly host?: Host
}

/** Returns the machines that run etcd: those of type `etcd` if there are any, and otherwise the control plane machines. */
export function hostingEtcd<T extends { readonly machine: Machine }>(all: readonly T[]): T[] {
  const type = all.some(({ machine }) => machine.type === 'etcd') ? 'etcd' : 'control'
  return all.filter(({ machine }) => machine.type === type)
}

export const etcdHealth = async (hosts: readonly EtcdHost[]): Promise<EtcdHealth> => ({
  members: (await locateMembers(hosts)).map(({ member }) => member),
})

/**
 * Removes a machine's etcd member. The caller must check the quorum first. etcd checks it too, and refuses until its
 * members have been connected for five seconds.
 */
export async function removeEtcdMember(
  hosts: readonly EtcdHost<DirectEtcd>[],
  machineId: string,
  nodeName?: string,
): Promise<void> {
  const all = await locateMembers(hosts)
  const leaving =
    all.find(({ member }) => member.machineId === machineId) ??
    all.find(({ member, host }) => host === undefined && member.name === nodeName)
  // Choose the newest healthy voter as the next leader. `hosts` is sorted oldest first, so the last is the least likely
  // to be replaced next.
  const voters = all.filter((one) => one !== leaving && one.member.voter && one.member.healthy)
  const heir = hosts.flatMap((host) => voters.filter((voter) => voter.host === host)).at(-1)
  if (heir?.host === undefined) throw new ProviderError('Conflict', 'no other member of etcd is healthy')
  if (leaving === undefined) return
  const leader = await heir.host.etcd.call(findLeader)
  // If the leaving member is the leader, transfer leadership first. Otherwise writes would fail until the others have elected a leader.
  if (leader === leaving.id && leaving.member.healthy && leaving.host !== undefined)
    await leaving.host.etcd.call((access) => moveLeader(access, heir.id))
  await heir.host.etcd.call((access) => removeMember(access, leaving.id))
}

/** Returns etcd's members with their hosts. It asks each host for its own health, and the first healthy host for the member list. */
async function locateMembers<Host extends EtcdHost>(hosts: readonly Host[]): Promise<Located<Host>[]> {
  const probed = await Promise.all(hosts.map(async (host) => ({ id: '', host, member: await probe(host) })))
  const source = probed.find(({ member }) => member.healthy)
  if (source === undefined) return probed
  const members = await source.host.etcd.members()
  const unmatched = new Set(probed)
  return members.map(({ ID: id, name, peerURLs, isLearner }) => {
    const known = [name, ...peerURLs.map((url) => URL.parse(url)?.hostname)].map((one) => one?.toLowerCase())
    const found = [...unmatched].find(({ host }) =>
      host.aliases.some((one) => one && known.includes(one.toLowerCase())),
    )
    const voter = !isLearner
    if (found === undefined) {
      const message = 'it is on none of the machines'
      return { id, member: { name: oneLine(name || peerURLs.join()), voter, healthy: false, message } }
    }
    // Match each host only once, so that a stale member with the same name does not count as healthy too.
    unmatched.delete(found)
    return { id, host: found.host, member: { ...found.member, voter } }
  })
}

async function probe(host: EtcdHost): Promise<EtcdMember> {
  const { id, name } = host.machine
  const problem = await problemOf(host)
  return { name, machineId: id, voter: true, healthy: problem === undefined, message: problem ?? 'healthy' }
}

/**
 * Returns why the host's etcd is unhealthy, or undefined. etcd's `/health` checks for alarms, for a leader and that a
 * quorum read works.
 */
async function problemOf({ machine, etcd }: EtcdHost): Promise<string | undefined> {
  if (machine.state !== 'Running') return `its machine is ${machine.state}`
  try {
    const text = await etcd.health()
    const body = parseJson(text)
    return isRecord(body) && body['health'] === 'true' ? undefined : `etcd reports ${oneLine(text)}`
  } catch (error) {
    if (isProviderError(error)) return error.message
    throw error
  }
}
