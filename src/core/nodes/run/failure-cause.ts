/** Reports a node's failure with its real cause, if that lies elsewhere in the cluster. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Problem } from '../state/problem.ts'
import { describeHold } from '../state/step.ts'
import { failStep, type StepView, withStep } from '../state/step-view.ts'

const WAITS_FOR_PODS: ReadonlySet<string> = new Set([NodeReason.PodsNotReady, NodeReason.PodsPending])
const NODE_IS_DOWN: ReadonlySet<string> = new Set([NodeReason.PreflightFailed, NodeReason.NodeSilent])

/** Returns true if the batch is paused although the cluster is healthy. Such a pause is never the reason of a failure. */
export const isNoFault = ({ reason }: Problem): boolean =>
  reason === NodeReason.Provisioning || reason === NodeReason.Frozen

/**
 * Replaces the reason of a node's failure if a preflight check fails too. A node that fails while the batch is paused
 * is reported with the cause of the pause, and not with the step that it had reached. `pauses` returns the failing
 * checks, and `planned` is the node's step before its deadline was applied.
 */
export function withCause(view: StepView, pauses: () => readonly Problem[], planned: StepView): StepView {
  const failure = view.change?.failed
  if (failure === undefined) return view
  const wasHeld = planned.beforeStop === true && view !== planned
  const isPaused = wasHeld || failure.reason === NodeReason.DrainFailed
  if (!isPaused && !WAITS_FOR_PODS.has(failure.reason)) return view
  // A batch that waits for a replacement after its drain has begun has lost that node, which counts as any node that is down.
  const causes = pauses().flatMap((one) => {
    if (!isNoFault(one)) return one
    return one.reason === NodeReason.Provisioning && !wasHeld ? { ...one, reason: NodeReason.PreflightFailed } : []
  })
  // Outside a pause, a failure over unready pods keeps its own reason, unless another node is down and may explain it.
  const cause = causes.find(({ reason }) => isPaused || NODE_IS_DOWN.has(reason))
  if (cause === undefined) return view
  return withStep(view, failStep(cause.reason, describeHold('Paused', `${cause.message}; ${failure.message}`)))
}
