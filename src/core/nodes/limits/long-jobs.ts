/** Nodes that run long jobs are postponed, uncordoned, until the jobs finish or their deadline passes. */

import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { DEFAULT_JOB_TIMEOUT } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { someOf } from '../../some-of.ts'
import { setHolder } from '../cluster/held-cluster.ts'
import type { Member, NodesObserved } from '../model.ts'
import { isReplace } from '../replace/strategy.ts'
import { isServing, momentOf, type RunFacts } from '../run/run-facts.ts'
import { POLL_MS, report, type Step } from '../run/step.ts'
import { named, type Problem } from './problem.ts'

/** Epoch milliseconds; undefined if the operation does not postpone nodes. It runs from the start, so new jobs cannot extend it. */
export function jobDeadline(
  observed: Pick<NodesObserved, 'cluster' | 'operation' | 'capabilities'>,
  startedAt: string | undefined,
): number | undefined {
  const { waitCompleted } = observed.cluster.spec.drain
  if (waitCompleted === undefined && !isReplace(observed)) return undefined
  return (
    momentOf(startedAt, Number.POSITIVE_INFINITY) + (parseDuration(waitCompleted?.timeout ?? DEFAULT_JOB_TIMEOUT) ?? 0)
  )
}

export const isPostponed = ({ observed, holder, now }: RunFacts, member: Member): boolean =>
  (member.workload?.longJobs.length ?? 0) > 0 &&
  isServing(member) &&
  now < (jobDeadline(observed, holder.startedAt) ?? 0)

/** Undefined if none of these nodes is postponed. */
export function jobsProblem(facts: RunFacts, members: readonly Member[]): Problem | undefined {
  const busy = members.filter((member) => isPostponed(facts, member))
  if (busy.length === 0) return undefined
  const jobs = someOf(busy.flatMap(({ workload }) => workload?.longJobs ?? []))
  const until = formatTimestamp(jobDeadline(facts.observed, facts.holder.startedAt) ?? facts.now)
  return { reason: NodeReason.WaitingForJobs, message: `${jobs} on ${named(busy)} may run until ${until}` }
}

/** This wait has its own deadline: `nodeTimeout` does not apply. */
export function awaitJobs(facts: RunFacts, { members }: { readonly members: readonly Member[] }): Step | undefined {
  const problem = jobsProblem(facts, members)
  if (problem === undefined) return undefined
  const { holdSince, ...holder } = facts.holder
  return {
    ...report(problem.reason, `waiting for long jobs: ${problem.message}`),
    actions: holdSince === undefined ? [] : [setHolder(facts.observed.cluster, holder)],

    wakeAt: [facts.now + POLL_MS],
  }
}
