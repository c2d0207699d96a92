/**
 * Implements the health checks of nodes, machines, etcd and PodDisruptionBudgets. They send no requests, because they
 * need only what a reconcile has already observed.
 */

import type { DisruptionBudget } from '../../../api/builtin/policy.ts'
import { budgetName, budgetState } from '../../../core/drain/budgets.ts'
import { quorumOf } from '../../../core/nodes/limits/quorum.ts'
import { hasNode, isRunning } from '../../../core/nodes/state/run-facts.ts'
import { type CheckInput, isWorkOfRun, listed, type SyncCheck } from './check.ts'

const namesOf = (members: readonly { readonly name: string }[]): string[] => members.map(({ name }) => name)

/** Every node must be Ready, except those that the operation is working on. */
export const nodesReady: SyncCheck = (_, input) => {
  const { nodesKnown, members } = input.facts
  if (!nodesKnown) return 'the nodes could not be read'
  const notReady = members.filter(
    (member) => hasNode(member) && member.node?.ready !== true && !isWorkOfRun(input, member),
  )
  return listed(namesOf(notReady), 'not Ready')
}

/** Every machine must be running, except those that the operation is working on. */
export const machinesRunning: SyncCheck = (_, input) => {
  const { machinesKnown, members } = input.facts
  if (!machinesKnown) return 'the machines could not be read'
  const down = members.filter((member) => !isRunning(member) && !isWorkOfRun(input, member))
  return listed(namesOf(down), 'not running')
}

export const etcdQuorum: SyncCheck = (_, { facts: { etcd } }) => {
  if (etcd === undefined) return 'the health of etcd is unknown'
  const voters = etcd.members.filter(({ voter }) => voter)
  const sick = voters.filter(({ healthy }) => !healthy)
  const healthy = voters.length - sick.length
  if (voters.length === 0 || healthy < quorumOf(voters.length))
    return `${healthy} of ${voters.length} etcd members are healthy, ${quorumOf(voters.length)} are needed; sick: ${namesOf(sick).join(', ') || 'none'}`
  return etcd.ready ? undefined : 'etcd does not report ready'
}

/**
 * Checks the PodDisruptionBudgets. Between batches, every budget that covers pods must allow an eviction. A running
 * batch uses up that allowance, so budgets then only need their minimum of healthy pods. A budget without a current
 * status fails the check.
 */
export const pdbHeadroom: SyncCheck = (_, input) => {
  if (input.session === undefined) return 'the budgets could not be read'
  const budgets = input.session.budgets.list()
  const uncounted = budgets.filter((budget) => budgetState(budget) === 'unknown')
  const short = budgets.filter(({ status }) => (status?.currentHealthy ?? 0) < (status?.desiredHealthy ?? 0))
  const closed = isUnderWay(input) ? [] : budgets.filter(isClosed)
  return (
    listed(uncounted.map(budgetName), 'budgets without a current status') ??
    listed(short.map(budgetName), 'budgets without their healthy pods') ??
    listed(closed.map(budgetName), 'budgets that allow no eviction')
  )
}

const isUnderWay = ({ cluster }: CheckInput): boolean => cluster.status?.operation?.batch !== undefined

const isClosed = (budget: DisruptionBudget): boolean =>
  (budget.status?.expectedPods ?? 0) > 0 && budgetState(budget) !== 'open'
