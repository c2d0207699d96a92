/**
 * Checks that the rest of the cluster is healthy enough for some nodes to go down, and returns the problems that it
 * finds. The checks run before a batch starts, and again while it runs until its machines are stopped. A repair of dead
 * nodes skips the checks on general health, and mainly has to keep the control plane and local data safe.
 */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { heldProblem } from '../availability/blocking-pods.ts'
import { closedBudgetProblem } from '../availability/closed-budgets.ts'
import { damageProblem } from '../availability/records/damage.ts'
import { recoveryProblem } from '../availability/recovery.ts'
import { foreseenDaemonsProblem } from '../availability/served-daemons.ts'
import { unreadableWorkloads } from '../availability/workloads.ts'
import { budgetOf } from '../limits/budget.ts'
import { isJoining } from '../limits/joining.ts'
import { isLeftover } from '../limits/left-out.ts'
import { dataProblem } from '../limits/local-data.ts'
import { cannotLose, holdsEtcd, quorumRisk } from '../limits/quorum.ts'
import { isDead, isRepair } from '../limits/repair.ts'
import { roomProblem } from '../limits/room.ts'
import { isSetAside } from '../limits/set-aside.ts'
import type { ClusterNode } from '../model.ts'
import { notInService } from '../state/ledger.ts'
import { isAutomatic } from '../state/operation.ts'
import { missingData, named, type Problem, type TimedProblem } from '../state/problem.ts'
import { hasNode, isRunning, isServing, type RunFacts } from '../state/run-facts.ts'
import { isSuspect } from '../state/suspect.ts'
import { failingCheck, isRepeat, signalProblems } from './signals.ts'

interface PreflightInput {
  readonly facts: RunFacts
  /** The nodes that are about to go down. */
  readonly going: readonly ClusterNode[]
  readonly names: ReadonlySet<string>
  /** All other nodes, except joining ones, and those that are stopped, dead or left marked and that this run is going to work on. */
  readonly others: readonly ClusterNode[]
}

export function preflight(facts: RunFacts, going: readonly ClusterNode[]): TimedProblem[] {
  const { members } = facts.observed
  const unreadable = missingData(facts.observed)
  if (unreadable !== undefined) return [unreadable]
  const names = new Set(going.map(({ name }) => name))
  const others = members.filter(
    (member) =>
      !names.has(member.name) && !isLeftover(facts, member) && !isSetAside(facts, member) && !isJoining(facts, member),
  )
  // With `allowApiDowntime`, the nodes of a control plane that is too small to lose one are exempt, because they could
  // never pass the checks that protect its availability.
  const { allowApiDowntime } = facts.observed.operation.spec
  const guarded = allowApiDowntime ? going.filter(({ type }) => cannotLose(type, facts.counts) === undefined) : going
  const question = { facts, going: guarded, names, others }
  const repairs = isRepair(facts, going)
  return [
    ...(repairs || isRepeat(facts, going) ? [] : signalProblems(facts)),
    ...(repairs ? CONTROL_PLANE_CHECKS : CHECKS).map((check) => check(question)),
    dataProblem(facts.observed, going),
    awaitsEvictedPods(facts, going) ? podsProblem(facts, going) : undefined,
    facts.batch === undefined || repairs ? undefined : unreadableWorkloads(facts),
    roomProblem(facts, going),
    foreseenDaemonsProblem(facts, going),
  ].filter((problem) => problem !== undefined)
}

/**
 * Returns true if these nodes must wait until the pods of earlier drains have recovered, which is checked only between
 * batches. They do not wait if all of them are out of service, because they may be the reason why those pods cannot be
 * scheduled.
 */
const awaitsEvictedPods = ({ batch, observed }: RunFacts, going: readonly ClusterNode[]): boolean =>
  batch === undefined && going.some((member) => notInService(observed, member) === undefined)

/**
 * Returns the first problem with pods that keeps the next batch from starting. Workloads that an earlier operation left
 * unhealthy (`damageProblem`) are not checked for an automatic operation, which ends in that case instead of waiting.
 */
const podsProblem = (facts: RunFacts, going: readonly ClusterNode[]): Problem | undefined =>
  (going.every(isSuspect) ? undefined : recoveryProblem(facts)) ??
  (isAutomatic(facts.observed.operation) ? undefined : damageProblem(facts, going)) ??
  heldProblem(facts, going) ??
  closedBudgetProblem(facts, going)

type Check = (question: PreflightInput) => Problem | undefined

const CONTROL_PLANE_CHECKS: readonly Check[] = [
  function quorumStays({ facts, going }) {
    for (const member of going) {
      if (!holdsEtcd(facts, member) || hasNoVoteToLose(facts, member)) continue
      const risk = quorumRisk(facts, member)
      if (risk !== undefined) return { reason: NodeReason.QuorumAtRisk, message: `${member.name}: ${risk}` }
    }
    return undefined
  },
  function anotherControlNodeServes({ facts, going, names }) {
    if (!going.some((member) => member.type !== 'worker' && !isDown(member))) return undefined
    for (const name of facts.observed.serving) if (!names.has(name)) return undefined
    return { reason: NodeReason.PreflightFailed, message: 'no other control node serves the API' }
  },
]

const CHECKS: readonly Check[] = [
  function everyOtherMachineRuns({ others }) {
    const down = others.filter((member) => !isRunning(member))
    if (down.length === 0) return undefined
    const unlisted = down.find(({ machine }) => machine === undefined)?.name
    const isOneJoining = down.some(({ machine, node }) => machine?.state === 'Creating' && node === undefined)
    const advice = isOneJoining ? 'it may belong to a machine that is being created' : 'if it is gone, delete its Node'
    const hint = unlisted === undefined ? '' : ` (the provider does not list ${unlisted}; ${advice})`
    return {
      reason: NodeReason.PreflightFailed,
      message: `${plural(down.length, 'other machine is', 'other machines are')} not running: ${named(down)}${hint}`,
    }
  },
  function everyOtherNodeIsReady({ facts, going, others }) {
    const all = others.filter((member) => isRunning(member) && hasNode(member) && !member.node?.ready)
    const notReady = facts.spec.repair?.unreadyWorkers === 'CountInGroup' ? beyondBudget(facts, going, all) : all
    if (notReady.length === 0) return undefined
    const hint = notReady.some((member) => isDead(facts, member)) ? unreadyHint(facts, notReady) : ''
    const message = `${plural(notReady.length, 'other node is', 'other nodes are')} not Ready: ${named(notReady)}${hint}`
    return { reason: NodeReason.PreflightFailed, message }
  },
  ...CONTROL_PLANE_CHECKS,
  ({ facts }) => failingCheck(facts),
]

/** Returns a hint at the setting that would let the operation continue despite these NotReady nodes, or '' if it would not help. */
export const unreadyHint = ({ spec, profile }: RunFacts, unready: readonly ClusterNode[]): string =>
  spec.repair?.unreadyWorkers !== 'CountInGroup' &&
  profile.rollsGroups &&
  unready.every(({ type }) => type === 'worker')
    ? ` (${profile.words.unreadyHint})`
    : ''

/** Returns the NotReady nodes that block the batch: all that are not workers, and this group's workers if they exceed its budget. */
function beyondBudget(facts: RunFacts, going: readonly ClusterNode[], notReady: readonly ClusterNode[]): ClusterNode[] {
  const group = going[0]?.group ?? ''
  const down = notReady.filter((member) => member.group === group).length
  const isCovered = !going.some(isServing) || down + going.length <= budgetOf(facts, group)
  return notReady.filter((member) => member.type !== 'worker' || (member.group === group && !isCovered))
}

/** Returns true if the machine is already down, so that working on it costs no capacity. */
const isDown = ({ machine }: ClusterNode): boolean =>
  machine === undefined || machine.state === 'Stopped' || machine.state === 'Terminating'

/**
 * Returns true if the node's etcd member is already down, so that taking the node cannot cost the quorum. A rotation
 * removes the member, which cannot be undone, so etcd itself has to confirm that the member on a stopped machine is
 * down.
 */
function hasNoVoteToLose({ observed, profile }: RunFacts, member: ClusterNode): boolean {
  const { machine } = member
  if (!profile.launchesMachines || machine?.state !== 'Stopped') return isDown(member)
  return observed.etcd?.members.every(({ machineId, healthy }) => machineId !== machine.id || !healthy) ?? false
}
