/** Builds the steps that end an operation. They store the outcome before anything is released, so an operator restart cannot change it. */
import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { setLock } from './held-cluster.ts'
import { type Problem, storedAs } from './problem.ts'
import type { RunFacts } from './run-facts.ts'
import type { Step } from './step.ts'

const MAX_MESSAGE = 4_000

/** Cuts a message to the length that the status of an operation and a stored outcome allow, or to a share of it. */
export const fitStatus = (message: string, share = 1): string => message.slice(0, MAX_MESSAGE * share)

export function end({ observed, lock }: RunFacts, ending: Outcome): Step {
  const { phase, reason, message } = ending
  const outcome = { phase, ...storedAs(ending, fitStatus(message)) }
  return { actions: [setLock(observed.cluster, { ...lock, outcome })], reason: reason as NodeReason, message }
}

export const fail = (facts: RunFacts, problem: Problem): Step => end(facts, { phase: 'Failed', ...problem })

export const succeed = (facts: RunFacts, message: string, reason: NodeReason = NodeReason.Succeeded): Step =>
  end(facts, { phase: 'Succeeded', reason, message })
