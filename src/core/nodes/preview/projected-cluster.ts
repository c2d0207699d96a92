/** Simulates the state of a cluster as a rollout proceeds, for dry runs. It changes its own copies of the observed lists. */

import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { isStateTaint } from '../../placement/future-nodes.ts'
import type { PodPlacement } from '../../placement/model.ts'
import { projectPlacement } from '../../placement/place-pods.ts'
import { hasTargetFor } from '../availability/proof/targets.ts'
import { findWorkload } from '../availability/workloads.ts'
import { holdsEtcd } from '../limits/quorum.ts'
import { placementRequest } from '../limits/room.ts'
import type { ClusterNode, EtcdFacts, EtcdMemberFacts, NodeFacts, NodesObserved } from '../model.ts'
import type { MachineFacts } from '../provider-facts.ts'
import { releaseNode } from '../state/action.ts'
import { changesOf } from '../state/out-of-date.ts'
import { restartIdOf } from '../state/restart.ts'
import { hasNode, isServing, type RunFacts, replacementTarget, wantedOf } from '../state/run-facts.ts'

export interface Renewal {
  /** The predicted destination of each pod on the batch's nodes, including pods that an earlier batch moved there. */
  readonly placements: readonly PodPlacement[]
  /** The UIDs of the workloads that this batch is the first to try. */
  readonly tried: readonly string[]
}

export interface ProjectedCluster {
  /** The projected state after the batches so far. */
  readonly facts: RunFacts
  /** Treats these nodes as restarted: up to date, Ready, and without Kobe's cordon or boot ID annotation. */
  renew(members: readonly ClusterNode[]): Renewal
  /** Stops simulating pods, so that `renew` returns no placements from now on. */
  forgetPods(): void
  /** Assumes that all nodes other than those in `except` have recovered, and that all health checks pass. */
  assumeRecovered(except: ReadonlySet<string>): void
}

export function createProjection(start: RunFacts): ProjectedCluster {
  const members = [...start.observed.members]
  const byName = new Map(start.byName)
  const byGroup = new Map([...start.byGroup].map(([group, own]) => [group, [...own]]))
  const places = new Map(members.map(({ name }, at) => [name, at]))
  const placesInGroup = new Map([...byGroup.values()].flatMap((own) => own.map(({ name }, at) => [name, at] as const)))
  // All batches add to one set, because a copy for each would exhaust the operator's memory in a large cluster.
  const assumedTried = new Set(start.assumedTried)
  const pods = start.observed.scheduling && projectPlacement(start.observed.scheduling)
  let facts: RunFacts = { ...start, byName, byGroup, observed: { ...start.observed, members, scheduling: pods?.facts } }
  const replace = (next: ClusterNode): void => {
    members[places.get(next.name) ?? members.length] = next
    byName.set(next.name, next)
    const own = byGroup.get(next.group) ?? []
    own[placesInGroup.get(next.name) ?? own.length] = next
  }
  const observe = (change: Partial<NodesObserved>): void => {
    facts = { ...facts, observed: { ...facts.observed, ...change } }
  }
  return {
    get facts() {
      return facts
    },
    renew(renewed) {
      const placements = (facts.observed.scheduling && pods?.apply(placementRequest(facts, renewed))) ?? []
      const tried = [...triedBy(facts, renewed, placements).difference(assumedTried)]
      for (const uid of tried) assumedTried.add(uid)
      facts = { ...facts, assumedTried }
      for (const member of renewed) replace(renewedMember(facts, member))
      const back = renewed.filter(({ type }) => type !== 'worker')
      if (back.length > 0) observe({ etcd: etcdWith(facts, back), serving: servingWith(facts, back) })
      return { placements, tried }
    },
    forgetPods: () => observe({ scheduling: undefined }),
    assumeRecovered(except) {
      const sick = members.filter((member) => !except.has(member.name) && !isServing(member))
      for (const member of sick) replace(recovered(member))
      const well = members.filter(({ name }) => !except.has(name))
      const health = facts.spec.healthChecks.map(({ name }) => ({ name, passes: Number.MAX_SAFE_INTEGER, message: '' }))
      observe({ etcd: healthyEtcd(facts), serving: servingWith(facts, well), health })
      facts = { ...facts, lock: { ...facts.lock, watched: [] } }
    },
  }
}

/**
 * Returns the UIDs of the workloads that this batch tries. A pod meets the change if a target exists
 * or joins before its drain, or if it waits for its own node.
 */
function triedBy(
  facts: RunFacts,
  members: readonly ClusterNode[],
  placements: readonly PodPlacement[],
): ReadonlySet<string> {
  const hasTarget = hasTargetFor(facts, members)
  const moved = placements.filter(({ verdict }) => verdict === 'Waits' || (hasTarget && verdict !== 'DoesNotFit'))
  return new Set(moved.flatMap(({ controllerUid }) => findWorkload(facts, controllerUid)?.uid ?? []))
}

function renewedMember(facts: RunFacts, member: ClusterNode): ClusterNode {
  const { drain: _over, ...rest } = recovered(member)
  const { machine, node } = rest
  if (machine === undefined) return rest
  if (facts.profile.launchesMachines || facts.profile.changesVersion) return replacedMember(facts, rest, machine)
  const wanted = changesOf(machine, wantedOf(facts, member))
  const disk = Math.max(machine.settings.rootDiskSizeGB ?? 0, wanted.rootDiskSizeGB ?? 0)
  const settings = { ...machine.settings, ...wanted, ...(disk === 0 ? {} : { rootDiskSizeGB: disk }) }
  return {
    ...rest,
    machine: { ...machine, settings, ...(machine.command && { command: { stage: 'Done' } }) },
    ...(node === undefined ? {} : { node: releasedNode(node, restartIdOf(facts)) }),
  }
}

/**
 * Returns the node as it would be after an upgrade or a replacement. In the simulation, a replacement keeps the name of
 * its predecessor.
 */
function replacedMember(facts: RunFacts, member: ClusterNode, machine: MachineFacts): ClusterNode {
  const { settings, version = member.node?.kubeletVersion ?? '' } = replacementTarget(facts, member)
  return omitUndefined({
    ...member,
    machine: {
      ...machine,
      settings: { ...machine.settings, ...settings },
      createdAt: facts.now,
      kubernetesVersion: version,
    },
    node: member.node && { ...releasedNode(member.node), kubeletVersion: version },
  })
}

/** Returns the node as it would be after the action `ReleaseNode`, which removes Kobe's cordon and boot ID annotation. */
export function releasedNode(marked: NodeFacts, restartId = releaseNode(marked).restartId): NodeFacts {
  const { mark: _removed, suspect, ...node } = marked
  const released = { ...node, cordon: node.cordon === 'ours' || suspect ? 'none' : node.cordon } as const
  return restartId === undefined ? released : { ...released, annotations: { [Annotation.restartId]: restartId } }
}

function recovered(member: ClusterNode): ClusterNode {
  const { name, type } = member
  const machine: MachineFacts = { id: name, name, type, settings: {}, ...member.machine, state: 'Running' }
  if (!hasNode(member)) return { ...member, machine }
  const bare = { name, uid: '', resourceVersion: '', bootId: '', cordon: 'none' as const }
  const taints = member.node?.ready ? member.node.taints : member.node?.taints?.filter((one) => !isStateTaint(one))
  return { ...member, machine, node: omitUndefined({ ...bare, ...member.node, taints, ready: true }) }
}

const servingWith = ({ observed }: RunFacts, members: readonly ClusterNode[]): ReadonlySet<string> =>
  new Set([...observed.serving, ...members.filter(({ type }) => type === 'control').map(({ name }) => name)])

function etcdWith({ observed }: RunFacts, back: readonly ClusterNode[]): EtcdFacts | undefined {
  const { etcd } = observed
  if (etcd === undefined) return undefined
  const ids = new Set(back.map(({ machine }) => machine?.id))
  const members = etcd.members.map((one) => (ids.has(one.machineId) ? { ...one, healthy: true } : one))
  return { members, ready: etcd.ready || members.every(({ healthy }) => healthy) }
}

/** Returns a state of etcd in which every machine that hosts etcd is a healthy voter. */
function healthyEtcd(facts: RunFacts): EtcdFacts {
  const holders = facts.observed.members.filter((member) => holdsEtcd(facts, member))
  const members = holders.map(({ name, machine }) =>
    omitUndefined<EtcdMemberFacts>({ name, machineId: machine?.id, healthy: true, voter: true }),
  )
  return { ready: true, members }
}
