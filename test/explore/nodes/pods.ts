/** Pods, guards and dead nodes under a rollout in place, and N9 to N13. Worlds without `apps` are left as they are. */

import type { NodeGuards, NodesObserved } from '../../../src/core/nodes/model.ts'
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import type { App, Place } from '../../simulate/nodes/apps.ts'
import { bindings, evictFrom, guardsAfter, seemsToFit, withApps } from '../../simulate/nodes/apps.ts'
import { blame, changeMember, changeNode, memberNamed, serves } from '../../simulate/nodes/world.ts'
import type { Step } from '../engine/model.ts'
import { withService } from '../services/observe.ts'
import type { World } from './world.ts'

const placesOf = ({ members }: World): Place[] =>
  members.flatMap(({ name, type, node }) =>
    node === undefined
      ? []
      : { name, ready: node.ready, cordoned: node.cordon !== undefined, tainted: type !== 'worker' },
  )

export function withPods(world: World, observed: NodesObserved): NodesObserved {
  if (world.apps === undefined) return observed
  const seen = withService(withApps(observed, { apps: world.apps, places: placesOf(world) }), world.service, world.now)
  const crashing = new Set(crashingApps(world).map(({ name }) => name))
  if (seen.scheduling === undefined || crashing.size === 0) return seen
  const status = { phase: 'Running', containerStatuses: [{ state: { terminated: { exitCode: 1 } } }] }
  const pods = seen.scheduling.pods.map((pod) => (crashing.has(pod.metadata.name) ? { ...pod, status } : pod))
  return { ...seen, scheduling: { ...seen.scheduling, pods } }
}

const crashingApps = ({ config, apps = [] }: World): App[] =>
  apps.filter(({ node, home }) => config.crashElsewhere && node !== undefined && node !== home)

export function* scheduling(world: World): Generator<Step<World>> {
  for (const [label, apps] of bindings(world.apps ?? [], placesOf(world))) {
    const node = apps.find((app, at) => app !== world.apps?.[at])?.node ?? ''
    yield { label, fair: true, next: changeNode({ ...world, apps }, node, (before) => ({ ...before, pods: 1 })) }
  }
}

/** Adds what the action does to pods and guards, and checks it against the world before it. */
export function afterAction(before: World, after: World, action: NodeAction): World {
  const { apps } = before
  if (apps === undefined) return after
  if (action.kind === 'SetCluster') return checkStatus(before, after)
  const member = 'node' in action ? memberNamed(before, action.node) : undefined
  if (member?.node?.guards === undefined) return after
  const { name, node } = member
  if (action.kind === 'StopMachine') return checkStop(before, after, name)
  if (action.kind === 'DrainNode') {
    const hasRoom = !serves(member) || apps.every((app) => app.node !== name || hasPlace(before, app))
    const evictedBy = serves(member) ? before.cluster.status?.operation?.name : undefined
    return blame({ ...after, apps: evictFrom(apps, name, evictedBy) }, hasRoom, `N9: a pod of ${name} has no place`)
  }
  if (!('uid' in action) || action.resourceVersion !== String(node.version)) return after
  const guards = guardsAfter(member.node.guards, action)
  return changeMember(after, name, (one) => (one.node ? { ...one, node: { ...one.node, guards } } : one))
}

/** A pod may wait for its own node, unless someone else keeps that node cordoned. */
function hasPlace(world: World, app: App): boolean {
  if (world.config.operation?.overrides?.allowNoRoom) return true
  const cordoned = memberNamed(world, app.node ?? '')?.node?.cordon === 'foreign'
  return placesOf(world).some((place) =>
    seemsToFit(app, place.name === app.node ? { ...place, cordoned } : place, world.apps ?? []),
  )
}

function checkStop(before: World, after: World, name: string): World {
  const member = memberNamed(before, name)
  if (member === undefined || !serves(member)) return after
  const { loadBalancers, scaleDown } = member.node?.guards ?? {}
  const guarded = blame(after, loadBalancers === 'ours' && scaleDown === 'ours', `N12: ${name} goes down unguarded`)
  const down = before.members.find(({ machine, claimedAt }) => claimedAt === undefined && machine.state === 'Stopped')
  return blame(guarded, down === undefined, `N13: ${name} goes down before ${down?.name} is brought back`)
}

/** A node whose DaemonSet did not come back may stay out of the load balancers, and a suspect one stays safe from autoscalers (N42). */
const isGuarded = (guards: NodeGuards | undefined, isSuspect: boolean): boolean =>
  (guards?.scaleDown === 'ours' && !isSuspect) || (guards?.loadBalancers === 'ours' && guards.excludedFor === undefined)

function checkStatus(before: World, after: World): World {
  const [old, next] = [before.cluster.status?.operation, after.cluster.status?.operation]
  if (old === undefined) return after
  if (next === undefined) {
    const left = after.members.find((one) => serves(one) && isGuarded(one.node?.guards, one.node?.cordon === 'suspect'))
    return blame(after, left === undefined, `N12: the operation ends and leaves a guard on ${left?.name}`)
  }
  const claimed = before.members.filter((one) => !old.batch && next.batch?.nodes.some(({ name }) => name === one.name))
  const goesOn = claimed.some(serves) || (old.outcome === undefined && next.outcome?.phase === 'Succeeded')
  const waiting = before.apps?.find((app) => app.evictedBy === old.name && !isBehindForeignCordon(before, app))
  const [crashing] = crashingApps(before)
  const checked = blame(
    after,
    !goesOn || crashing === undefined,
    `N10: the operation goes on while ${crashing?.name} crashes`,
  )
  return blame(
    checked,
    !goesOn || waiting === undefined,
    `N10: the operation goes on while ${waiting?.name} has no node`,
  )
}

const isBehindForeignCordon = (world: World, { need, home }: App): boolean =>
  need === 'pinned' && memberNamed(world, home)?.node?.cordon === 'foreign'
