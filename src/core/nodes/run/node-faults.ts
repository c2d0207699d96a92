/**
 * Finds the changed and new nodes that have a fault of their own: they go down, take no pods, lack a resource, do not
 * run a DaemonSet, or fail their health check. All of them become suspect in the same way, without a test by moved pods.
 */

import type { Outcome } from '../../../api/v1alpha1/managed-cluster-status.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { problemOfDaemons } from '../availability/daemons.ts'
import { brokenDaemons } from '../availability/proof/failing-daemons.ts'
import {
  closedNodes,
  closedProblem,
  describeIfClosed,
  openNodeChecks,
  returnedNodes,
} from '../availability/proof/watched-nodes.ts'
import { isFailing } from '../state/checks.ts'
import { describeFall, lateOutage } from '../state/command.ts'
import { isThroughCloudStack } from '../state/operation.ts'
import { deadlineOf, type RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import { truncate } from '../state/step-view.ts'
import { suspectFallenNodes } from './blame.ts'
import { PATIENCE_MS, storeSuspicion, unique } from './suspicion.ts'

/** The outcome or the freeze that the operation is about to store, if any. */
export type FailureCause = Pick<Outcome, 'reason' | 'message'> | undefined

interface Fault {
  readonly nodes: readonly { readonly name: string }[]
  readonly causes: readonly string[]
}

export const isBatchOverdue = (facts: RunFacts): boolean => facts.batch !== undefined && facts.now >= deadlineOf(facts)

function failedChecks(facts: RunFacts, ending: FailureCause): Fault | undefined {
  if (ending?.reason !== NodeReason.NodeCheckFailing) return undefined
  const nodes = returnedNodes(facts).filter((one) => openNodeChecks(facts, one).some(({ result }) => isFailing(result)))
  return { nodes, causes: [ending.message] }
}

function closed(facts: RunFacts, ending: FailureCause): Fault | undefined {
  const givesUp = ending?.reason === NodeReason.NodeTakesNoPods || ending?.reason === NodeReason.NodeLacksResources
  const problem = givesUp || isBatchOverdue(facts) ? closedProblem(facts) : undefined
  return problem && { nodes: closedNodes(facts), causes: [problem.message] }
}

/** CloudStack's callers expect every node of a failed operation to be uncordoned, so there the node only stays out of the load balancers. */
function failedDaemons(facts: RunFacts, ending: FailureCause): Fault | undefined {
  if (isThroughCloudStack(facts.observed.operation)) return undefined
  const givesUp = ending?.reason === NodeReason.DaemonSetsNotReady || ending?.reason === NodeReason.NoReplacement
  const isOverdue = (node: string): boolean =>
    facts.entries.has(node) ? facts.now >= deadlineOf(facts, node) : givesUp || isBatchOverdue(facts)
  const broken = brokenDaemons(facts, PATIENCE_MS, isOverdue)
  const problem = problemOfDaemons(facts, broken)
  const nodes = broken.map(({ node }) => node)
  const names = nodes.map(({ name }) => name)
  return problem && { nodes, causes: [...describeIfClosed(facts, names), problem.message] }
}

function wentDown(facts: RunFacts, ending: FailureCause): Fault | undefined {
  const nodes = suspectFallenNodes(facts, (lateOutage(facts.observed) ?? ending)?.reason)
  return nodes.length === 0 ? undefined : { nodes, causes: [describeFall(nodes).message] }
}

export function suspectForOwnFault(facts: RunFacts, ending: FailureCause): Step | undefined {
  const faults = [wentDown, failedChecks, closed, failedDaemons].flatMap((find) => find(facts, ending) ?? [])
  if (faults.length === 0) return undefined
  return storeSuspicion(facts, {
    raisedBy: 'Node',
    nodes: unique(faults.flatMap(({ nodes }) => nodes.map(({ name }) => name))),
    controllers: [],
    cause: truncate([...new Set(faults.flatMap(({ causes }) => causes))].join('; ')),
    culprit: 'Nodes',
    concluded: true,
  })
}
