/**
 * Plans the operations Start, Stop and Destroy, which act on the machines of all node groups without draining them.
 * Start takes the etcd machines first, then the control nodes, then the workers; Stop and Destroy go in reverse. A
 * cluster stays Destroying until no machine is left, and then its ManagedCluster is deleted.
 */

import { OperationPhase } from '../../../api/v1alpha1/node-phases.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { clusterProblem } from '../limits/health.ts'
import { rivalOperation } from '../limits/rival-operation.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import type { MachineState } from '../provider-facts.ts'
import type { NodeAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { end, fail, succeed } from '../state/outcome.ts'
import { missingData, named, type Problem } from '../state/problem.ts'
import { hasMachine, isRunning, isStopped, nodeDeadline, notDoneInTime, type RunFacts } from '../state/run-facts.ts'
import { holding, POLL_MS, report, type Step } from '../state/step.ts'
import { describeFailure } from './machine-step.ts'
import { freezesOf } from './wait.ts'

const TIERS = ['etcd', 'control', 'worker'] as const
const LAST_TIER_FIRST = [...TIERS].reverse()

interface PowerProcedure {
  readonly tiers: readonly ClusterNode['type'][]
  /** Whether the machine has reached the target state. */
  readonly isThere: (member: ClusterNode) => boolean
  readonly action: 'StartMachine' | 'StopMachine' | 'TerminateMachine'
  /** Returns true if the action is to be sent to a machine in this state. In any other state, the machine is waited for. */
  readonly actsOn: (state: MachineState) => boolean
  readonly reason: NodeReason
  /** Returns what is still wrong once every machine has reached the target state. */
  readonly left: (observed: NodesObserved) => Problem | undefined
  readonly done: (machines: number) => string
}

const START: PowerProcedure = {
  tiers: TIERS,
  isThere: isRunning,
  action: 'StartMachine',
  actsOn: (state) => state === 'Stopped',
  reason: NodeReason.Starting,
  left: clusterProblem,
  done: (machines) => `all ${machines} machines run`,
}

const STOP: PowerProcedure = {
  tiers: LAST_TIER_FIRST,
  isThere: isStopped,
  action: 'StopMachine',
  actsOn: (state) => state === 'Running',
  reason: NodeReason.Stopping,
  left: () => undefined,
  done: (machines) => `all ${machines} machines are stopped`,
}

const DESTROY: PowerProcedure = {
  tiers: LAST_TIER_FIRST,
  isThere: (member) => !hasMachine(member),
  action: 'TerminateMachine',
  actsOn: (state) => state !== 'Terminating',
  reason: NodeReason.Terminating,
  left: strangers,
  done: () => 'all machines are gone',
}

/**
 * Returns a problem if machines that match no node group are left. Kobe does not terminate them, and deleting the
 * ManagedCluster would orphan them.
 */
function strangers({ ungroupedMachines = [] }: NodesObserved): Problem | undefined {
  if (ungroupedMachines.length === 0) return undefined

  const message = `${plural(ungroupedMachines.length, 'machine fits no group and is', 'machines fit no group and are')} left: ${named(ungroupedMachines)}; give each a group, or remove it`
  return { reason: NodeReason.MachinesLeft, message }
}

const courseOf = ({ type }: RunFacts['lock']): PowerProcedure =>
  type === 'Start' ? START : type === 'Destroy' ? DESTROY : STOP

export function planPower(facts: RunFacts): Step {
  const { observed, lock, now } = facts
  const course = courseOf(lock)
  if (isCancelled(observed))
    return end(facts, {
      phase: 'Cancelled',
      reason: NodeReason.Cancelled,
      message: 'cancelled before all machines were done',
    })
  const rival = rivalOperation(observed)
  if (rival !== undefined) return fail(facts, rival)
  const open = openTier(facts, course)
  const refused = providerAnswer(open.filter(({ machine }) => machine?.failure?.code === 'Refused'))
  if (refused !== undefined) return fail(facts, { reason: NodeReason.ProviderRefused, message: refused })
  const message = missing(facts, course, open)
  if (message === undefined) return succeed(facts, course.done(observed.members.length))
  const until = nodeDeadline(facts, lock.startedAt)
  if (now >= until) return fail(facts, notDoneInTime(facts, message))
  return proceed(facts, open, message, until)
}

function proceed(facts: RunFacts, open: readonly ClusterNode[], message: string, until: number): Step {
  const { observed, lock, now } = facts
  const wakeAt = [now + POLL_MS, until]
  const freezes = freezesOf(facts).map(({ reason }) => reason)
  if (freezes.length > 0)
    return {
      phase: OperationPhase.Frozen,
      ...holding('Frozen', { reason: NodeReason.Frozen, message: freezes.join('; ') }),
      wakeAt,
    }
  const { reason, action, actsOn } = courseOf(lock)
  // A termination also shrinks the machine's scaling group, which would otherwise replace every terminated machine.
  const shrink = action === 'TerminateMachine' && observed.capabilities.scalingGroups ? { shrinkTo: 0 } : {}
  const actions = (observed.machinesKnown ? open : []).flatMap(({ name, machine }): NodeAction[] =>
    machine !== undefined && actsOn(machine.state)
      ? [{ kind: action, node: name, machineId: machine.id, ...shrink }]
      : [],
  )
  return { ...report(reason, message), actions, wakeAt }
}

/** Describes what the operation still waits for, or returns undefined if it is done. */
function missing({ observed }: RunFacts, { left }: PowerProcedure, open: readonly ClusterNode[]): string | undefined {
  if (!observed.machinesKnown) return missingData(observed)?.message
  if (open.length === 0) return left(observed)?.message
  const answer = providerAnswer(open)
  return `${plural(open.length, 'machine')} to go: ${named(open)}${answer === undefined ? '' : `; ${answer}`}`
}

function providerAnswer(members: readonly ClusterNode[]): string | undefined {
  for (const { name, machine } of members) if (machine?.failure) return `${name}: ${describeFailure(machine.failure)}`
  return undefined
}

/** Returns the machines that have not reached the target state, from the first node type in `tiers` that has any. */
function openTier({ observed }: RunFacts, { tiers, isThere }: PowerProcedure): ClusterNode[] {
  for (const tier of tiers) {
    const open = observed.members.filter((member) => member.type === tier && !isThere(member))
    if (open.length > 0) return open
  }
  return []
}
