/** Applies provider requests to a simulated cluster, including requests that are refused or get no response. */

import { assertNever } from '../../../src/base/assert-never.ts'
import type { MachineAction } from '../../../src/core/nodes/state/action.ts'
import { checkApply, checkStop } from './invariants.ts'
import { changeMachine, memberNamed, type NodesWorld, type SimMember } from './world.ts'

export function requestOfProvider<W extends NodesWorld>(world: W, operationUid: string, action: MachineAction): W {
  const { node, kind } = action
  const member = memberNamed(world, node)
  if (member === undefined || member.machine.lateStop) return world
  const next = world.fault?.nextRequest
  const sent: W = {
    ...changeMachine(world, node, { failure: undefined }),
    attempted: new Map(world.attempted).set(node, operationUid),
    fault: next === undefined ? world.fault : undefined,
  }
  if (next === 'late')
    return kind === 'StopMachine' ? changeMachine(sent, node, { lateStop: true }) : takeEffect(sent, member, action)
  const settings = kind === 'ApplySettings' ? action.settings : {}
  const isRefused = settings.offering !== undefined && settings.offering === world.rules.refused
  const code = next ?? world.rules.fails?.[kind] ?? (isRefused ? 'Refused' : undefined)
  if (code === undefined) return takeEffect(sent, member, action)
  // A request that always fails stands for all of its retries.
  const attempts = next === undefined ? 10 : 1
  return changeMachine(sent, node, {
    failure: { code, message: 'the provider says no', request: kind, settings, attempts },
  })
}

function takeEffect<W extends NodesWorld>(world: W, member: SimMember, action: MachineAction): W {
  const { name, machine } = member
  switch (action.kind) {
    case 'StopMachine':
      return stopMachine(world, name)
    case 'RebootMachine':
      if (machine.state !== 'Running' || action.bootId !== `boot-${machine.boot}`) return world
      return changeMachine(checkStop(world, member), name, { state: 'Starting' })
    case 'StartMachine':
      return machine.state === 'Stopped' ? changeMachine(world, name, { state: 'Starting' }) : world
    case 'ApplySettings':
      if (machine.state !== 'Stopped') return world
      return changeMachine(checkApply(world, member, action.settings), name, {
        settings: { ...machine.settings, ...action.settings },
      })
    case 'UpgradeCluster':
    case 'UpgradeMachine':
      throw new TypeError('the machines of this world have no versions')
    case 'TerminateMachine':
      return { ...world, members: world.members.filter((other) => other.name !== name) }
    case 'RemoveEtcdMember':
      throw new Error(`a restart must not plan ${action.kind}`)
    default:
      return assertNever(action)
  }
}

export function stopMachine<W extends NodesWorld>(world: W, name: string): W {
  const member = memberNamed(world, name)
  if (member?.machine.state !== 'Running') return world
  return changeMachine(checkStop(world, member), name, { state: 'Stopping', lateStop: false })
}
