/** What each action does to the world, and the invariants that must hold when it does. */

import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import { aMember } from '../../support/fixtures/node-builders.ts'
import { applyToJobs, hookInvariants } from './hooks.ts'
import { change, changeNode, NEW, remember, type SimMember, type World } from './world.ts'

function check(world: World, invariants: Record<string, boolean>): World {
  const broken = Object.keys(invariants).filter((name) => !invariants[name])
  return { ...world, violations: [...world.violations, ...broken] }
}

export const apply = (world: World, action: NodeAction): World =>
  effect(world.config.hooks ? applyToJobs(check(world, hookInvariants(world, action)), action) : world, action)

function effect(world: World, action: NodeAction): World {
  switch (action.kind) {
    case 'SetCluster':
      return { ...world, cluster: { ...world.cluster, status: action.status } }
    case 'RemoveFinalizer':
    case 'CreateJob':
    case 'DeleteJob':
    case 'WritePlaceholder':
      return world
    case 'CreateMachine':
      return launch(world, action.machine.name)
    case 'UpdateGroup':
      return { ...world, groupSize: action.update.size ?? world.groupSize }
    default:
      return applyToMember(world, world.members.find(({ name }) => 'node' in action && name === action.node)!, action)
  }
}

export function launch(world: World, name: string): World {
  const member = aMember(name, { node: null, machine: { state: 'Creating', createdAt: world.now } })
  const members = [...world.members, { ...member, pods: 'none' as const }]
  return { ...world, members: members.sort((a, b) => a.name.localeCompare(b.name)) }
}

function applyToMember(world: World, member: SimMember, action: NodeAction): World {
  const { name } = member
  switch (action.kind) {
    case 'MarkNode':
      return changeNode(world, name, { mark: action.bootId })
    case 'CordonNode':
      return changeNode(world, name, { cordon: 'ours' })
    case 'DrainNode':
      return drain(world, member)
    case 'ReleaseNode':
      return release(world, member, action.uncordon)
    case 'UpgradeCluster':
      return world.clusterVersion === NEW
        ? remember(world, { clusterStepDone: true })
        : upgrade(world, member, 'cluster')
    case 'UpgradeMachine':
      return upgrade(world, member, 'node')
    case 'TerminateMachine':
      return terminate(world, member, action.shrinkTo)
    case 'DeleteNode':
      return change(
        check(world, { 'D7: the Node of a live machine is deleted': !member.machine }),
        name,
        ({ node: _gone, ...rest }) => rest,
      )
    default:
      throw new TypeError(`unexpected action ${action.kind}`)
  }
}

function leaving({ members, cluster }: World): SimMember[] {
  const scale = cluster.status?.operation?.scale
  return members.filter(({ name }) => scale?.nodes.includes(name) && scale.to < scale.from)
}

function drain(world: World, { name, pods }: SimMember): World {
  const isRemoving = world.cluster.status?.operation?.scale?.removingSince !== undefined
  const checked = check(world, {
    'D7: a drain starts before all leaving nodes are cordoned':
      isRemoving || leaving(world).every(({ node }) => node?.cordon !== 'none'),
  })
  const known = remember(checked, { draining: [...new Set([...world.memory.draining, name])].sort() })
  return pods === 'some' ? change(known, name, (member) => ({ ...member, pods: 'none' })) : known
}

function release(world: World, { name, node, job, machine }: SimMember, uncordon: boolean): World {
  const checked = check(world, {
    'D6: a foreign cordon is removed': !uncordon || node?.cordon === 'ours',
    'N6: a node is uncordoned while the provider works on it': !uncordon || (!job && machine?.state === 'Running'),
  })
  const { mark: _removed, ...unmarked } = node!
  return change(checked, name, (member) =>
    uncordon ? { ...member, node: { ...unmarked, cordon: 'none' }, pods: 'some' } : { ...member, node: unmarked },
  )
}

function upgrade(world: World, member: SimMember, job: 'cluster' | 'node'): World {
  if (member.job !== undefined) return world
  const isWorker = member.type === 'worker'
  const down = world.members.filter((other) => other !== member && (other.job || !other.node?.ready))
  const controls = world.members.filter(({ type }) => type === 'control')
  const checked = check(world, {
    'N3: a node with pods is upgraded': member.pods === 'none' && member.node?.cordon !== 'none',
    'N1: too many nodes are down': down.length < (isWorker ? Number(world.operation.spec.maxUnavailable ?? 1) : 1),
    'D11: a finished node is upgraded again': member.node?.kubeletVersion !== NEW,
    'D11: a node is upgraded before the cluster-wide step':
      job === 'cluster' || controls.length === 0 || world.clusterVersion === NEW,
    'skew: a worker overtakes a control node': !isWorker || controls.every(({ node }) => node?.kubeletVersion === NEW),
  })
  return change(checked, member.name, () => ({ ...member, job }))
}

function terminate(world: World, member: SimMember, shrinkTo = Number.POSITIVE_INFINITY): World {
  if (member.machine === undefined) return world
  const checked = check(world, {
    'N3: a node with pods is terminated': member.pods === 'none',
    'D7: a machine is terminated although another node cannot be drained': leaving(world).every(
      ({ pods }) => pods !== 'blocked',
    ),
  })
  const machine = { ...member.machine, state: 'Terminating' as const }
  const groupSize = world.groupSize - Number(world.groupSize > shrinkTo)
  return change({ ...checked, groupSize }, member.name, () => ({ ...member, machine }))
}
