/** Pods, volumes, guards and dead nodes under a rotation, and N9 to N13. Worlds without `apps` are left as they are. */

import type { NodesObserved } from '../../../src/core/nodes/model.ts'
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import { lockOf } from '../../../src/core/nodes/state/held-cluster.ts'
import type { App, Place } from '../../simulate/nodes/apps.ts'
import { bindings, evictFrom, guardsAfter, START_UP_TAINT, seemsToFit, withApps } from '../../simulate/nodes/apps.ts'
import { withService } from '../services/observe.ts'
import { applyAction } from './effects.ts'
import { changeHost, demand, type Host, isLive, observeRotation, type RotationWorld, works } from './world.ts'

const isTainted = ({ faults }: RotationWorld, { image }: Host): boolean =>
  faults.includes('takesNoPods') && image === 'v2'

const inService = (world: RotationWorld, host: Host): boolean => works(host) && !isTainted(world, host)

const placeOf = (world: RotationWorld, host: Host): Place => ({
  name: host.name,
  ready: works(host),
  cordoned: host.node?.cordon !== 'none',
  tainted: isTainted(world, host),
  small: world.faults.includes('smallMachines') && host.image === 'v2',
})

const placesOf = (world: RotationWorld): Place[] =>
  world.hosts.filter(({ node }) => node !== undefined).map((host) => placeOf(world, host))

const holdsData = ({ apps = [], faults }: RotationWorld, node: string): boolean =>
  apps.some(({ need, home }) => need === 'volume' && home === node) || (faults.includes('idleVolume') && node === 'n1')

export function observeWithPods(world: RotationWorld): NodesObserved {
  const observed = observeRotation(world)
  const { apps, faults, hosts } = world
  if (apps === undefined) return observed
  const tainted = new Set(hosts.filter((host) => isTainted(world, host)).map(({ name }) => name))
  const members = observed.members.map((member) =>
    member.node && tainted.has(member.name)
      ? { ...member, node: { ...member.node, taints: [...(member.node.taints ?? []), START_UP_TAINT] } }
      : member,
  )
  // The check fails because of the damage.
  const health = hosts.some(isDead) ? [] : observed.health
  const idleVolumesOn = faults.includes('idleVolume') ? ['n1'] : []
  const seen = withApps({ ...observed, members, health }, { apps, places: placesOf(world), idleVolumesOn })
  return withService(seen, world.service, world.now)
}

const isDead = (host: Host): boolean => isLive(host) && host.node?.ready === false

export const schedulerMoves = (world: RotationWorld): (readonly [string, RotationWorld])[] =>
  [...bindings(world.apps ?? [], placesOf(world))].map(([label, apps]) => [label, { ...world, apps }])

/** The person who repairs the cluster moves the data and makes every pod fit. A large pod is not a fault. */
export const withoutNeeds = ({ apps }: RotationWorld): readonly App[] | undefined =>
  apps?.map((app) => (app.need === 'large' ? app : { ...app, need: undefined }))

export function applyWithPods(world: RotationWorld, action: NodeAction): RotationWorld {
  if (world.apps === undefined) return applyAction(world, action)
  const checked = rulesFor(world, action).reduce((next, [holds, violation]) => demand(next, holds, violation), world)
  const withoutTaint = 'taints' in action && { taints: action.taints.filter(({ key }) => key !== START_UP_TAINT.key) }
  const applied = applyAction(checked, { ...action, ...withoutTaint })
  // A node that is kept for its data is outdated, yet no pod has to be steered away from it.
  const keepsNode = world.hosts.some(({ name }) => holdsData(world, name))
  const next = { ...applied, violations: applied.violations.filter((one) => !keepsNode || !one.startsWith('L9')) }
  const host = next.hosts.find(({ name }) => 'node' in action && name === action.node)
  if (host?.node?.guards === undefined) return next
  const evictedBy = works(host) ? world.operation.metadata.name : undefined
  const apps = action.kind === 'DrainNode' ? evictFrom(world.apps, host.name, evictedBy) : world.apps
  return changeHost({ ...next, apps }, host.name, {
    node: { ...host.node, guards: guardsAfter(host.node.guards, action) },
  })
}

type Rule = readonly [holds: unknown, violation: string]

function rulesFor(world: RotationWorld, action: NodeAction): Rule[] {
  if (action.kind === 'SetCluster') return statusRules(world, action)
  const host = world.hosts.find(({ name }) => 'node' in action && name === action.node)
  if (host === undefined) return []
  if (action.kind === 'DrainNode')
    return [
      [!holdsData(world, host.name), `N11: ${host.name} is drained although it has to stay`],
      [!works(host) || world.apps?.every((app) => app.node !== host.name || hasPlace(world, app)), 'N9: no place'],
    ]
  const isClaimed = lockOf(world.cluster)?.batch?.nodes.some(({ name }) => name === host.name)
  const excludes = 'add' in action && action.add?.includes('loadBalancers')
  if (action.kind !== 'TerminateMachine')
    // A suspect node stays out of the load balancers until it is back in service (N47).
    return [
      [isClaimed || host.node?.suspect === 'Cordoned' || !excludes, 'N12: a node outside the batch loses its traffic'],
    ]
  const { size, operation: { maxSurge, maxUnavailable = 1 } = {} } = world.config
  const others = world.hosts.filter((other) => other !== host && inService(world, other))
  const isNew = ({ name }: Host): boolean => !/^n\d/.test(name) && world.operation.metadata.name === 'first'
  // Without surge, the replacement of another node of the batch may have joined a moment ago.
  const settled = maxSurge === 0 && maxUnavailable !== 1 ? others.filter(({ node }) => node?.labels) : others
  const whileInService: Rule[] = [
    [others.length >= size - (maxSurge === 0 ? Number(maxUnavailable) : 0), 'N12: a node that takes no pods counts'],
    [host.node?.guards?.loadBalancers === 'ours', 'N12: terminated while load balancers still use it'],
    [settled.filter(isNew).every(({ node }) => node?.guards?.scaleDown === 'ours'), 'N12: a new node is unprotected'],
  ]
  return [
    [!holdsData(world, host.name), `N11: the data on ${host.name} is lost`],
    ...(inService(world, host) ? whileInService : []),
  ]
}

/** Nobody can know beforehand that a successor will be smaller, or tainted. */
function hasPlace(world: RotationWorld, app: App): boolean {
  const { surge, nodes = [] } = lockOf(world.cluster)?.batch ?? {}
  const outside = world.hosts
    .filter((host) => !nodes.some(({ name }) => name === host.name))
    .map((host) => ({ ...placeOf(world, host), cordoned: false }))
  const successors = surge ? [] : [{ name: 'successor', ready: true, cordoned: false }]
  return [...outside, ...successors].some((place) => seemsToFit(app, place, world.apps ?? []))
}

function statusRules(world: RotationWorld, { status }: Extract<NodeAction, { kind: 'SetCluster' }>): Rule[] {
  const { hosts, apps = [], config } = world
  const before = lockOf(world.cluster)
  if (status.operation === undefined) {
    // A suspect node stays safe from autoscalers (N42), and out of the load balancers (N47).
    const serving = hosts.filter((host) => works(host) && host.node?.suspect !== 'Cordoned')
    const guarded = serving.filter((host) => Object.values(host.node?.guards ?? {}).includes('ours'))
    return [[guarded.length === 0, 'N12: the operation ends and leaves a guard']]
  }
  const { batch, outcome } = status.operation
  const claimed = hosts.filter((host) => !before?.batch && batch?.nodes.some(({ name }) => name === host.name))
  const succeeds = outcome?.phase === 'Succeeded' && before?.outcome === undefined
  const isPending = apps.some(({ evictedBy }) => evictedBy === world.operation.metadata.name)
  const kept = hosts.some(({ name, image }) => holdsData(world, name) && image !== before?.wanted?.[0]?.settings.image)
  return [
    [!isPending || !claimed.some((host) => inService(world, host)), 'N10: a batch starts while evicted pods wait'],
    [!isPending || !succeeds, 'N10: Succeeded while evicted pods wait'],
    [!kept || !succeeds, 'N11: Succeeded although a node was kept for its data'],
    [claimed.filter(isDead).length <= Number(config.operation?.maxUnavailable ?? 1), 'N13: too many repairs at once'],
  ]
}
