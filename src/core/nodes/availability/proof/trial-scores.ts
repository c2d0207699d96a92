/** Scores the nodes by their untried workloads, so that a rollout takes first the nodes whose pods tell the most about its change. */

import type { TrimmedPod } from '../../../../api/builtin/pod.ts'
import { memoize } from '../../../../base/memoize.ts'
import { once } from '../../../../base/once.ts'
import type { SchedulingFacts } from '../../../placement/model.ts'
import { append } from '../../../placement/pod-index.ts'
import type { RunFacts } from '../../state/run-facts.ts'
import { allWorkloads, findWorkload, isLive, nodeNameOf, type Workload } from '../workloads.ts'
import { getsTrial, hasTrials, isTrialDue } from './untried.ts'

const workloadsWithTrial = memoize((_observation: SchedulingFacts): { all?: Workload[] } => ({}))

const nodesOfPods = memoize((pods: readonly TrimmedPod[]): string[] => [
  ...new Set(pods.filter(isLive).map(nodeNameOf)),
])

/**
 * Returns a score for each node that runs untried workloads, which is higher the more of them it has. Of two nodes with
 * as many, the one whose workloads run on fewer nodes scores higher, because those would otherwise meet the change last.
 * A workload that failed on a node that has been repaired outweighs all others.
 */
export const trialScores = memoize((facts: RunFacts): ReadonlyMap<string, number> => {
  const { scheduling } = facts.observed
  if (scheduling === undefined || !hasTrials(facts)) return new Map()
  const cached = workloadsWithTrial(scheduling)
  cached.all ??= allWorkloads(facts).filter((workload) => getsTrial(facts, workload))
  // A dry run asks again for each of its batches, and only the nodes of the workloads that it has tried meanwhile get a new score.
  const boards = facts.assumedTried && boardsOfDryRun(facts.assumedTried)
  const known = boards?.get(facts.lock)
  known?.dropTried(facts)
  const board = known ?? scoreBoard(facts, cached.all)
  boards?.set(facts.lock, board)
  return board.scores
})

const boardsOfDryRun = memoize((_tried: ReadonlySet<string>) => new WeakMap<object, ReturnType<typeof scoreBoard>>())

function scoreBoard(facts: RunFacts, workloads: readonly Workload[]) {
  const failed = new Set(
    facts.lock.watched?.flatMap(({ failedControllers = [] }) =>
      failedControllers.map((uid) => findWorkload(facts, uid)),
    ),
  )
  const weightOf = (workload: Workload): number =>
    (failed.has(workload) ? MAX_PODS_OF_NODE : 1) + 1 / (nodesOfPods(workload.pods).length * MAX_PODS_OF_NODE)
  const open = new Set(workloads.filter((workload) => isTrialDue(facts, workload)))
  const scores = new Map<string, number>()
  for (const workload of open) {
    const weight = weightOf(workload)
    for (const node of nodesOfPods(workload.pods)) scores.set(node, (scores.get(node) ?? 0) + weight)
  }
  const byNode = once(() => {
    const lists = new Map<string, Workload[]>()
    for (const workload of open) for (const node of nodesOfPods(workload.pods)) append(lists, node, workload)
    return lists
  })
  function dropTried(later: RunFacts): void {
    const tried = [...open].filter((workload) => !isTrialDue(later, workload))
    for (const workload of tried) open.delete(workload)
    // Each score is summed anew, because rounding errors of a subtraction would reorder nodes with equal scores.
    for (const node of new Set(tried.flatMap(({ pods }) => nodesOfPods(pods)))) {
      const left =
        byNode()
          .get(node)
          ?.filter((workload) => open.has(workload)) ?? []
      if (left.length === 0) scores.delete(node)
      else
        scores.set(
          node,
          left.reduce((sum, workload) => sum + weightOf(workload), 0),
        )
    }
  }
  return { scores, dropTried }
}

/** More than the pods that fit on a node, so that the fractions of a score add up to less than one workload. */
const MAX_PODS_OF_NODE = 1_000
