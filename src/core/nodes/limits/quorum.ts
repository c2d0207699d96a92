/** Decides whether etcd can lose one member, and whether a cluster has enough control or etcd nodes for one of them to go down. */
import { plural } from '../../../base/plural.ts'
import type { ClusterFacts, ClusterNode, EtcdMemberFacts } from '../model.ts'
import type { RunFacts } from '../state/run-facts.ts'

export const quorumOf = (members: number): number => Math.floor(members / 2) + 1

/** Returns why no node of this type may go down, or undefined if one may. */
export function cannotLose(type: ClusterNode['type'], counts: RunFacts['counts']): string | undefined {
  const external = counts.etcd > 0
  if (type === 'etcd' && counts.etcd < 3)
    return `${plural(counts.etcd, 'etcd node has', 'etcd nodes have')} no quorum without one of them`
  if (type !== 'control') return undefined
  if (counts.control < 2) return 'the only control node: no other serves the API meanwhile'
  if (!external && counts.control < 3) return 'etcd on 2 control nodes has no quorum without one of them'
  return undefined
}

/** Returns true if etcd runs on nodes of this type. */
export const holdsEtcd = (facts: RunFacts, { type }: Pick<ClusterNode, 'type'>): boolean =>
  type === (facts.externalEtcd ? 'etcd' : 'control')

/** Returns why taking this node down would risk etcd's quorum, or undefined if it would not. Missing data counts as a risk. */
export function quorumRisk(facts: RunFacts, member: ClusterNode): string | undefined {
  const { etcd } = facts.observed
  if (etcd === undefined) return etcdUnknown(facts.observed)
  if (!etcd.ready) return 'etcd does not report ready'
  const strangers = unexpected(facts, etcd.members, facts.profile.launchesMachines ? member : undefined)
  if (strangers !== undefined) return strangers
  const voters = etcd.members.filter(({ voter }) => voter)
  const others = voters.filter(({ machineId }) => machineId !== member.machine?.id)
  const healthy = others.filter((other) => other.healthy).length
  const needed = quorumOf(voters.length)
  if (healthy >= needed) return undefined
  return `${healthy} of the ${others.length} other etcd members are healthy, ${needed} are needed${firstEtcdComplaint(others)}`
}

export const etcdUnknown = ({ etcdError }: Pick<ClusterFacts, 'etcdError'>): string =>
  `the health of etcd is unknown${etcdError === undefined ? '' : `: ${etcdError}`}`

/** Returns the provider's message about the first unhealthy etcd member, in parentheses, or an empty string. */
export function firstEtcdComplaint(members: readonly EtcdMemberFacts[]): string {
  const unhealthy = members.find(({ healthy, message }) => !healthy && message)
  return unhealthy === undefined ? '' : ` (${unhealthy.name}: ${unhealthy.message})`
}

/**
 * Returns a message if etcd's members do not match the machines that should run etcd. They are compared by ID, because
 * a new machine with an old name is not a member yet.
 */
function unexpected(facts: RunFacts, members: readonly EtcdMemberFacts[], leaving?: ClusterNode): string | undefined {
  const ids = new Set(members.flatMap(({ machineId, voter }) => (machineId !== undefined && voter ? [machineId] : [])))
  const stranger = members.find(({ machineId }) => machineId === undefined || !isOurs(facts, machineId))
  if (stranger !== undefined) return `etcd has a member ${stranger.name} that is none of the machines`
  const missing = facts.observed.members.find(
    (member) => member !== leaving && holdsEtcd(facts, member) && !ids.has(member.machine?.id ?? ''),
  )
  return missing === undefined ? undefined : `${missing.name} is not a voting member of etcd`
}

const isOurs = (facts: RunFacts, machineId: string): boolean =>
  facts.observed.members.some((member) => member.machine?.id === machineId && holdsEtcd(facts, member))

/** Returns true if all etcd members are healthy, except those whose nodes are down and will be brought back next. */
export function etcdHealthy({ observed }: RunFacts, comesNext: (member: ClusterNode) => boolean): boolean {
  const { etcd, members } = observed
  if (etcd === undefined || !etcd.ready) return false
  const sick = etcd.members.filter(({ healthy }) => !healthy)
  if (sick.length === 0) return true
  const down = new Set(members.filter(comesNext).map(({ machine }) => machine?.id))
  return sick.every(({ machineId }) => machineId !== undefined && down.has(machineId))
}
