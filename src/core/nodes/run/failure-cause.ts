/** Reports a node's failure with its real cause, if that lies elsewhere in the cluster. */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import type { Problem } from '../state/problem.ts'
import { describeHold } from '../state/step.ts'
import { failStep, type StepView } from '../state/step-view.ts'

const WAITS_FOR_PODS: ReadonlySet<string> = new Set([NodeReason.PodsNotReady, NodeReason.PodsPending])
const NODE_IS_DOWN: ReadonlySet<string> = new Set([NodeReason.PreflightFailed, NodeReason.NodeSilent])

/**
 * Replaces the reason of a node's failure if a preflight check fails too. A node that fails while the batch is paused
 * is reported with the cause of the pause, and not with the step that it had reached. `pauses` returns the failing
 * checks, and `isHeld` says that they have kept the node from its next step.
 */
export function withCause(view: StepView, pauses: () => readonly Problem[], isHeld = false): StepView {
  const { entry, member, step, change } = view
  const failure = change?.failed
  if (failure === undefined) return view
  const isPaused = isHeld || failure.reason === NodeReason.DrainFailed
  if (!isPaused && !WAITS_FOR_PODS.has(failure.reason)) return view
  // Outside a pause, a failure over unready pods keeps its own reason, unless another node is down and may explain it.
  const cause = pauses().find(({ reason }) => isPaused || NODE_IS_DOWN.has(reason))
  if (cause === undefined) return view
  return {
    ...failStep(cause.reason, describeHold('Paused', `${cause.message}; ${failure.message}`)),
    entry,
    member,
    step,
  }
}
