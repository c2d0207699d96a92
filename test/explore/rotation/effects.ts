/** What the planner's actions do to the world, and what must be true at that moment. */

import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import type { ManagedClusterStatus } from '../../../src/api/v1alpha1/managed-cluster-status.ts'
import { requestScope } from '../../../src/controllers/cluster/provider/machine-requests.ts'
import { quorumOf } from '../../../src/core/nodes/limits/quorum.ts'
import type { NodeFacts } from '../../../src/core/nodes/model.ts'
import { releasedNode } from '../../../src/core/nodes/preview/projected-cluster.ts'
import type { MachineAction, NodeAction, ProviderAction } from '../../../src/core/nodes/state/action.ts'
import { isMachineAction, isProviderAction, requestKey } from '../../../src/core/nodes/state/action.ts'
import { lockOf } from '../../../src/core/nodes/state/held-cluster.ts'
import { isHeld } from '../../../src/core/nodes/state/node-progress.ts'
import type { Host, RotationWorld } from './world.ts'
import { changeHost, demand, isBlocked, isLive, typeOf, works } from './world.ts'

export function applyAction(world: RotationWorld, action: NodeAction): RotationWorld {
  if (isProviderAction(action)) return callCloud(checkRequest(world, action), action)
  if (action.kind === 'SetCluster') return storeStatus(world, action.status)
  if (action.kind === 'CreateFreeze')
    return {
      ...demand(world, world.troubled, `L13: frozen without cause: ${action.reason}`),
      freezes: [...world.freezes, action.name],
    }
  return 'node' in action ? changeNode(world, action) : world
}

type NodeWrite = Exclude<Extract<NodeAction, { node: string }>, MachineAction>

function changeNode(world: RotationWorld, action: NodeWrite): RotationWorld {
  const host = hostNamed(world, action.node)
  const node = host.node!
  const set = (change: Partial<NodeFacts>) => changeHost(world, host.name, { node: { ...node, ...change } })
  switch (action.kind) {
    case 'MarkNode':
      return demand(set({ mark: action.bootId }), world.freezes.length === 0, 'N7: a node is taken during a freeze')
    case 'CordonNode':
      return set({ cordon: 'ours' })
    case 'GuardNode':
      return world
    case 'CreateJob':
      throw new TypeError('this cluster has no hooks')
    case 'SuspectNode':
      return action.change === 'Cordon'
        ? set({ cordon: 'foreign', suspect: 'Cordoned' })
        : changeHost(world, host.name, { node: releasedNode(node) })
    case 'CarryOver':
      return set({ labels: { ...node.labels, ...action.labels }, taints: action.taints })
    case 'LabelNode':
      return set({ ...(action.rotation && { labels: { [Label.rotation]: action.rotation } }), taints: action.taints })
    case 'ReleaseNode': {
      const isSafe = world.late?.node !== host.name
      return changeHost(demand(world, isSafe, 'N6: uncordoned while its termination is pending'), host.name, {
        node: releasedNode(node),
        drained: false,
      })
    }
    case 'DrainNode':
      return changeHost(checkDrain(world, host), host.name, { drained: !isBlocked(world, host) })
    case 'DeleteNode':
      return changeHost(demand(world, !isLive(host), 'L8: the Node of a live machine is deleted'), host.name, {
        node: undefined,
      })
  }
}

const hostNamed = ({ hosts }: RotationWorld, name: string): Host => hosts.find((host) => host.name === name)!

function stillOld({ hosts, cluster }: RotationWorld): Host[] {
  const { wanted, skipped } = lockOf(cluster)!
  return hosts.filter(
    (host) =>
      works(host) && host.image !== wanted?.[0]?.settings.image && !skipped?.some(({ name }) => name === host.name),
  )
}

function checkDrain(world: RotationWorld, host: Host): RotationWorld {
  const old = stillOld(world).filter(({ name }) => /^n\d/.test(name))
  const tainted = demand(
    world,
    old.every(({ node }) => node?.taints?.length),
    'L9: pods are evicted while an old node is not tainted',
  )
  return demand(
    tainted,
    host.name !== world.config.ownNode || old.length === 1,
    "L11: the operator's node is not the last",
  )
}

function checkRequest(world: RotationWorld, action: ProviderAction): RotationWorld {
  if (!isMachineAction(action)) return world
  const host = hostNamed(world, action.node)
  const { size, operation: { maxSurge, maxUnavailable = 1 } = {} } = world.config
  const others = world.hosts.filter((other) => other !== host && works(other)).length
  const killed = world.config.disturbances?.includes('kill') && !world.disturbances.includes('kill') ? 1 : 0
  const voters = world.hosts.filter(({ etcd }) => etcd === 'voter').length
  const goesDown = works(host) && (typeOf(world.config) === 'worker' || host.etcd !== undefined)
  const rules: [unknown, string][] = [
    [action.kind !== 'TerminateMachine' || host.etcd === undefined, 'L12: terminated while it is a member of etcd'],
    [!goesDown || voters === 0 || others >= quorumOf(voters), 'N2: etcd is left without a quorum'],
    [
      !goesDown || others >= size - (maxSurge === 0 ? Number(maxUnavailable) : killed),
      `N1: only ${others} nodes are left`,
    ],
    [!goesDown || !host.node || (host.drained && host.node.cordon !== 'none'), 'N3: not cordoned and drained'],
    [!goesDown || !world.faults.includes('unhealthy'), 'L8: taken down without health data'],
  ]
  return rules.reduce((checked, [holds, violation]) => demand(checked, holds, violation), world)
}

export const failRequest = (world: RotationWorld, action: ProviderAction, code: string): RotationWorld => ({
  ...world,
  failures: { ...world.failures, [requestKey(action)]: { code, message: 'no', request: action.kind } },
})

export function callCloud(before: RotationWorld, action: ProviderAction): RotationWorld {
  const { [requestKey(action)]: _retried, ...failures } = before.failures
  const world = { ...before, failures }
  const { group } = world
  if (action.kind === 'CreateMachine')
    return launch(world, action.machine.name, action.machine.zone!, action.machine.settings.image!)
  if (action.kind === 'UpdateGroup')
    return {
      ...world,
      group: { ...group, size: action.update.size ?? group.size, image: action.update.settings?.image ?? group.image },
    }
  if (action.kind === 'RemoveEtcdMember') return changeHost(world, action.node, { etcd: undefined })
  if (action.kind !== 'TerminateMachine') throw new Error(`a rotation must not plan ${action.kind}`)
  if (world.faults.includes('refusesTerminate')) return failRequest(world, action, 'Refused')
  const size = group.size > (action.shrinkTo ?? group.size) ? group.size - 1 : group.size
  const late = world.late?.node === action.node ? undefined : world.late
  return changeHost({ ...world, late, group: { ...group, size } }, action.node, { state: 'Terminating' })
}

export function launch(world: RotationWorld, name: string, zone: string, wanted: string): RotationWorld {
  const { size, operation: { maxSurge = 1 } = {} } = world.config
  const image = world.faults.includes('ignoresImage') ? 'v1' : wanted
  const broken = world.faults.includes('badImage') && image === 'v2'
  const hosts: Host[] = [
    ...world.hosts,
    { name, zone, image, broken, state: 'Creating', createdAt: formatTimestamp(world.now) },
  ]
  hosts.sort((a, b) => (a.name < b.name ? -1 : 1))
  return demand(
    { ...world, hosts },
    hosts.filter(isLive).length <= size + Number(maxSurge),
    'L12: more machines than maxSurge allows',
  )
}

function storeStatus(world: RotationWorld, status: ManagedClusterStatus): RotationWorld {
  const cluster = { ...world.cluster, status }
  const next = {
    ...world,
    cluster,
    failures: requestScope(cluster) === requestScope(world.cluster) ? world.failures : {},
  }
  if (status.operation === undefined) {
    const marked = world.hosts.some(
      (host) => works(host) && host.node && (isHeld(host.node) || host.node.taints?.length),
    )
    return demand(next, !marked, 'N4: the operation ends and leaves a cordon or a taint')
  }
  const { batch, freeze, outcome } = status.operation
  const completesBatch = batch === undefined && freeze === undefined && lockOf(world.cluster)?.batch !== undefined
  if (outcome?.phase === 'Succeeded' || (completesBatch && !world.config.disturbances?.includes('kill')))
    return demand(
      next,
      world.hosts.every(({ etcd }) => etcd !== 'learner'),
      'L12: it goes on before the new member votes',
    )
  const isClaim = status.operation.batch !== undefined && lockOf(world.cluster)?.batch === undefined
  const { cancel, supersededBy } = world.operation.spec
  return demand(
    next,
    !isClaim || !(world.freezes.length > 0 || cancel || supersededBy),
    'N7: a batch starts although it was told to stop',
  )
}
