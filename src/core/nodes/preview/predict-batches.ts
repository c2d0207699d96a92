/**
 * Predicts the batches of a rollout by running the planner's own selection repeatedly, treating each picked batch as
 * done. A problem that would hold back a batch is reported, and then assumed to be fixed. The queue is computed once
 * and only shrinks, which keeps the prediction fast for 5,000 nodes.
 */

import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { plural } from '../../../base/plural.ts'
import { someOf } from '../../../base/some-of.ts'
import type { Steps } from '../../../base/steps.ts'
import type { Note } from '../../plan.ts'
import { jobsProblem } from '../availability/long-jobs.ts'
import { getsTrial, hasTrials } from '../availability/proof/untried.ts'
import { findWorkload } from '../availability/workloads.ts'
import { type BatchSelection, pickBatch, placesIn, queuedNodes, type Work } from '../batches/pick-batch.ts'
import { preflight } from '../batches/preflight.ts'
import type { Stage } from '../batches/stages.ts'
import { roomProblem } from '../limits/room.ts'
import type { ClusterNode } from '../model.ts'
import { spent } from '../run/plan-next.ts'
import type { Problem } from '../state/problem.ts'
import { isForced, isServing, type RunFacts } from '../state/run-facts.ts'
import { note } from '../state/step.ts'
import { createProjection, type ProjectedCluster, type Renewal } from './projected-cluster.ts'

export interface PredictedBatch extends Renewal {
  readonly group: string
  /** The nodes of the batch in their current state, in the order in which they are taken. */
  readonly members: readonly ClusterNode[]
  /** The problems that must be fixed before the batch can start. */
  readonly waitsFor: readonly Problem[]
  /** Whether the batch's pods were not placed, because earlier batches had already reached the limit of placed pods. */
  readonly isBeyondLimit?: boolean
}

/**
 * The number of pods after which a prediction by default stops simulating placements. An HTTP request waits for the
 * plan, and placing this many pods takes 10 to 20 seconds.
 */
const MAX_PLACED_PODS = 40_000

/** The number of pods after which the plan of a scheduled run may stop. The run itself checks each batch when its turn comes. */
const MAX_UNREAD_PODS = 1_000

export interface Predicting {
  readonly mostPods?: number | undefined
  /** Set if nobody will read the plan. It then stops predicting early, unless it has found a problem, and only lists the other workers. */
  readonly isUnattended?: boolean | undefined
  /** The prediction keeps this up to date, for a caller that looks at it between two steps. */
  readonly progress?: { planned: number; total: number } | undefined
}

export function* predictBatches(
  facts: RunFacts,
  { queue }: Work,
  { mostPods = MAX_PLACED_PODS, isUnattended, progress }: Predicting = {},
): Steps<PredictedBatch[]> {
  const course: Prediction = {
    cluster: createProjection(facts),
    left: queue.filter(({ candidates }) => candidates.length > 0),
    isClean: false,
  }
  const batches: PredictedBatch[] = []
  let placed = 0
  const counts = Object.assign(progress ?? {}, { planned: 0, total: queuedNodes({ queue, leftOut: [] }).length })
  for (let batch = nextBatch(course); batch !== undefined; batch = nextBatch(course)) {
    const isBeyondLimit = placed >= mostPods
    batches.push({ ...batch, isBeyondLimit })
    placed += batch.placements.length
    counts.planned += batch.members.length
    if (isUnattended && placed >= MAX_UNREAD_PODS && isRoutine(course, batches)) {
      batches.push(...listedBatches(course))
      break
    }
    if (!isBeyondLimit && placed >= mostPods) course.cluster.forgetPods()
    yield
  }
  return batches.map((batch) => ({
    ...batch,
    members: batch.members.map((member) => facts.byName.get(member.name) ?? member),
  }))
}

/** A schedule has to know whether all of its nodes wait for room, so a plan that has met a wait goes on. */
const isRoutine = ({ left }: Prediction, batches: readonly PredictedBatch[]): boolean =>
  left.every(({ group }) => group.type === 'worker') && batches.every(({ waitsFor }) => waitsFor.length === 0)

function listedBatches({ cluster, left }: Prediction): PredictedBatch[] {
  return left.flatMap((stage) => {
    const size = placesIn(cluster.facts, stage)
    const batches = Map.groupBy(stage.candidates, (_, at) => Math.floor(at / size)).values()
    return [...batches].map((members) => ({
      group: stage.group.name,
      members,
      placements: [],
      tried: [],
      waitsFor: [],
      isBeyondLimit: true,
    }))
  })
}

export function limitNotes(batches: readonly Pick<PredictedBatch, 'members' | 'isBeyondLimit'>[]): Note[] {
  const { length } = batches.flatMap(({ members, isBeyondLimit }) => (isBeyondLimit ? members : []))
  const message = `the evictions of the last ${plural(length, 'node')} were not simulated, so more pods may lack room and more workloads may go down than this plan says: \`kobe node check\` covers every worker`
  return length === 0 ? [] : [note(NodeReason.NoData, message, 'Warning')]
}

/** Returns a note that says by which batch the moved workloads are expected to have met the change, and which get no trial. */
export function trialNotes(facts: RunFacts, batches: readonly PredictedBatch[]): Note[] {
  if (!hasTrials(facts) || isForced(facts) || batches.some(({ isBeyondLimit }) => isBeyondLimit)) return []
  const controllers = new Set(batches.flatMap(({ placements }) => placements.map(({ controllerUid }) => controllerUid)))
  const workloads = new Set([...controllers].flatMap((uid) => findWorkload(facts, uid) ?? []))
  const allTried = new Set(batches.flatMap((batch) => batch.tried))
  const {
    tried = [],
    untried = [],
    withoutTrial = [],
  } = Object.groupBy(workloads, (workload) => {
    if (!getsTrial(facts, workload)) return 'withoutTrial'
    return allTried.has(workload.uid) ? 'tried' : 'untried'
  })
  const uids = new Set(tried.map(({ uid }) => uid))
  const last = batches.findLastIndex((batch) => batch.tried.some((uid) => uids.has(uid))) + 1
  const where = `on a ${facts.profile.words.target}`
  const which = untried.length + withoutTrial.length === 0 ? 'every' : 'every other'
  return [
    withoutTrial.length > 0 &&
      `these workloads move without a trial ${where}: ${someOf(withoutTrial.map(({ name }) => name))}`,
    untried.length > 0 && `${someOf(untried.map(({ name }) => name))} will probably not be tried ${where}`,
    tried.length > 0 &&
      `Kobe will test ${which} workload that has to move by running one of its pods ${where}, probably by batch ${last} of ${batches.length}${batches.length > 2 ? '; it may reorder the nodes for that' : ''}`,
  ].flatMap((message) => (message ? note(NodeReason.Baking, message) : []))
}

interface Prediction {
  readonly cluster: ProjectedCluster
  /** The stages with their nodes that are still to be done, in order. */
  left: readonly Stage[]
  /**
   * Whether a batch of workers has passed the preflight checks while every node was in service. Later batches of
   * workers then only need the check that their pods fit elsewhere.
   */
  isClean: boolean
}

function nextBatch(course: Prediction): PredictedBatch | undefined {
  const first = pick(course)
  if (first === undefined) return undefined
  const waitsFor = [...spent(first), ...preflightOf(course, first)]
  if (waitsFor.length > 0) assumeRecovered(course, first)
  const { group, members } = first.members.length > 0 ? first : (pick(course) ?? first)
  if (members.length === 0) return undefined
  const renewal = course.cluster.renew(members)
  const done = new Set(members.map(({ name }) => name))
  course.left = course.left
    .map((stage) => ({ ...stage, candidates: stage.candidates.filter(({ name }) => !done.has(name)) }))
    .filter(({ candidates }) => candidates.length > 0)
  return {
    group: group.name,
    members,
    ...renewal,
    waitsFor: waitsFor.concat(jobsProblem(course.cluster.facts, members) ?? []),
  }
}

const pick = ({ cluster, left }: Prediction): BatchSelection | undefined =>
  pickBatch(cluster.facts, { queue: left, leftOut: [] })

function assumeRecovered(course: Prediction, { members }: BatchSelection): void {
  course.cluster.assumeRecovered(new Set(members.map(({ name }) => name)))
  const { byName } = course.cluster.facts
  course.left = course.left.map((stage) => ({
    ...stage,
    candidates: stage.candidates.map((one) => byName.get(one.name) ?? one),
  }))
}

function preflightOf(course: Prediction, { group, members }: BatchSelection): readonly Problem[] {
  const { facts } = course.cluster
  if (course.isClean && group.type === 'worker') return [roomProblem(facts, members) ?? []].flat()
  const problems = preflight(facts, members)
  course.isClean = problems.length === 0 && group.type === 'worker' && facts.observed.members.every(isServing)
  return problems
}
