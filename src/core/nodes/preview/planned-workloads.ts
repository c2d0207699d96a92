/** What a plan says about workloads: which will have a gap, which Jobs will end, and what the operation does not wait for. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf } from '../../../api/resource.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { DRAIN_LABELS, isLongJob, needsNewPlace } from '../../drain/filters.ts'
import { ownerName, podName } from '../../drain/pod.ts'
import type { PodPlacement } from '../../placement/model.ts'
import type { Note } from '../../plan.ts'
import { someOf } from '../../some-of.ts'
import { awaitedDaemonSets } from '../availability/daemons.ts'
import { MOST_NAMED } from '../availability/interruptions.ts'
import { irreplaceableMembers, whyHeld } from '../availability/kept-pods.ts'
import { isFlapping } from '../availability/pod-health.ts'
import { majorityOf } from '../availability/pod-sets.ts'
import { lastingRefusal } from '../availability/refusals.ts'
import { optsIn, startFirstNote, whyNotFirst } from '../availability/start-first.ts'
import { workloadHealth } from '../availability/workload-health.ts'
import type { Workload } from '../availability/workloads.ts'
import {
  allWorkloads,
  budgetsCovering,
  findWorkload,
  isReadyPod,
  nameWithKind,
  podsByController,
  podsOn,
  workloadOfPod,
} from '../availability/workloads.ts'
import { isRunningJob } from '../limits/workload.ts'
import type { ClusterNode } from '../model.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { isForced, isServing } from '../state/run-facts.ts'
import { note } from '../state/step.ts'
import { allowsSurge, isReplace } from '../state/strategy.ts'

interface DrainedTogether {
  readonly members: readonly ClusterNode[]
  readonly placements: readonly PodPlacement[]
}

const listing = (reason: NodeReason, what: string, names: readonly string[], level?: Note['level']): Note[] =>
  names.length === 0 ? [] : [note(reason, `${what}: ${someOf([...new Set(names)], MOST_NAMED)}`, level)]

export interface ForeseenGap {
  /** `Kind namespace/name`. */
  readonly workload: string
  /** What it will be without. */
  readonly loses: 'EveryPod' | 'Majority'
  readonly cause: string
  /** The change that would avoid it. */
  readonly fix: string
}

type Cause = Pick<ForeseenGap, 'cause' | 'fix'>

const gapOf = (workload: string, cause: Cause): ForeseenGap => ({ workload, loses: 'EveryPod', ...cause })

export const JOB_FIX = `give its pods the label ${DRAIN_LABELS[0]}=wait-completed`

/** What the tenants of the cluster will notice of these batches. */
export function foresee(facts: RunFacts, batches: readonly DrainedTogether[]) {
  const forecasts = batches.flatMap((batch) => forecast(facts, batch))
  const members = batches.flatMap((batch) => batch.members)
  const pods = members.filter(isServing).flatMap(({ name }) => podsOn(facts, name))
  const isLong = (pod: TrimmedPod): boolean => isLongJob(pod, facts.spec.drain.waitCompleted?.matchLabels)
  const jobs = members.flatMap(({ name }) => podsOn(facts, name)).filter((pod) => isRunningJob(pod) && !isLong(pod))
  const gaps = [...forecasts.flatMap(({ gap }) => gap ?? []), ...undrained(facts, pods), ...soleDaemons(facts, pods)]
  return {
    pods,
    gaps: [...new Map(gaps.map((gap) => [JSON.stringify(gap), gap])).values()],
    jobs: [...new Set(jobs.map(ownerName))],
    /** Evicted pods whose successors do not have to become Ready. */
    others: pods.filter((pod) => needsNewPlace(pod) && controllerOf(pod)?.kind !== 'Job' && !workloadOfPod(facts, pod)),
    starts: [...new Map(forecasts.flatMap(({ start }) => (start ? [[start.message, start]] : []))).values()],
  }
}

export function workloadNotes(facts: RunFacts, batches: readonly DrainedTogether[]): Note[] {
  if (batches.every(({ members }) => members.length === 0)) return []
  const { pods, gaps, jobs, starts, others } = foresee(facts, batches)
  const without = (what: ForeseenGap['loses']): string[] =>
    gaps.flatMap(({ workload, loses, cause }) => (loses === what ? `${workload} (${cause})` : []))
  const flapping = pods.filter((pod) => isFlapping(pod, facts.now))
  const bare = new Set(pods.filter((pod) => !controllerOf(pod)).map(ownerName))
  const { Interruption, DrainPreview } = NodeReason
  return [
    ...listing(Interruption, 'these workloads will be without a Ready pod for a while', without('EveryPod'), 'Warning'),
    ...listing(Interruption, 'these workloads will be without a majority for a while', without('Majority'), 'Warning'),
    ...listing(
      Interruption,
      `these will be ended while running, and fail if they have no retry left, unless their pods have the label ${DRAIN_LABELS[0]}=wait-completed`,
      jobs.filter((job) => !bare.has(job)),
      'Warning',
    ),
    ...listing(
      Interruption,
      'these have no controller, so they are gone for good once they are evicted',
      jobs.filter((job) => bare.has(job)),
      'Warning',
    ),
    ...listing(
      Interruption,
      'evicted pods of these workloads would not come back, which stops the operation',
      unrecoverable(facts, pods).map(({ workload, cause }) => `${workload} (${cause})`),
      'Warning',
    ),
    ...starts.sort((a, b) => b.level.localeCompare(a.level)).slice(0, MOST_NAMED),
    ...listing(DrainPreview, 'the operation does not wait for pods that are not Ready now', alreadyShort(facts)),
    ...listing(
      DrainPreview,
      'the operation does not wait for pods that have failed repeatedly',
      flapping.map(ownerName),
    ),
    ...listing(
      DrainPreview,
      'how many pods these owners want is unknown, so their successors only have to be scheduled and not crash',
      others.map(ownerName),
    ),
  ]
}

/** Judges the workloads whose Ready pods, or whose majority, are in this batch. */
function forecast(
  facts: RunFacts,
  { members, placements }: DrainedTogether,
): { gap?: ForeseenGap | undefined; start?: Note | undefined }[] {
  const nodes = members.map(({ name }) => name)
  return [...Map.groupBy(placements, ({ controllerUid }) => findWorkload(facts, controllerUid))].flatMap(
    ([workload, own]) => {
      if (workload === undefined) return []
      const { ready } = workloadHealth(facts, workload)
      const moved = new Set(own.map(({ pod }) => pod))
      if (ready.length === 0 || !ready.every((pod) => moved.has(podName(pod))))
        return { gap: lostMajority(facts, workload, own) }
      const why = causeOfGap(facts, workload, own)
      const gap = why && gapOf(workload.name, why)
      if (!optsIn(facts, workload)) return { gap, start: misplacedOptIn(workload) }
      const obstacle = whyNotFirst(facts, workload, nodes)
      return { gap: despiteOptIn(gap, obstacle), start: startFirstNote(workload, obstacle) }
    },
  )
}

function despiteOptIn(gap: ForeseenGap | undefined, obstacle: string | undefined): ForeseenGap | undefined {
  if (gap === undefined || obstacle === undefined) return undefined
  return { ...gap, fix: `remove what keeps its new pod from starting first: ${obstacle}` }
}

const hasNoOtherNode = ({ verdict }: PodPlacement): boolean => verdict === 'Waits' || verdict === 'DoesNotFit'
const PINNED: Cause = {
  cause: 'its pods fit on no other node',
  fix: 'make room for them, or let them run on other nodes',
}

function lostMajority(facts: RunFacts, workload: Workload, own: readonly PodPlacement[]): ForeseenGap | undefined {
  const majority = majorityOf(facts, workload)
  const ready = majority && workloadHealth(facts, workload).ready.length
  const isLost = ready > majority && ready - own.filter(hasNoOtherNode).length < majority
  return isLost ? { ...gapOf(workload.name, PINNED), loses: 'Majority' } : undefined
}

const misplacedOptIn = (workload: Workload): Note | undefined => {
  const { metadata, spec } = workload.object ?? {}
  const { annotations } = (workload.kind === 'Deployment' ? spec?.template.metadata : metadata) ?? {}
  if (annotations?.[Annotation.startFirst]?.toLowerCase() !== 'true') return undefined
  return startFirstNote(workload, `${Annotation.startFirst} takes effect only in the metadata of a Deployment itself`)
}

/** A pod that is never evicted has no gap: its node is blocked. */
function isKeptForGood(facts: RunFacts, ready: readonly TrimmedPod[]): boolean {
  const [budget] = ready.flatMap((pod) => budgetsCovering(facts, pod))
  const { expectedPods = 0, desiredHealthy = 0 } = budget?.status ?? {}
  const isBudgeted = budget !== undefined && expectedPods - desiredHealthy < ready.length
  return !isForced(facts) && (isBudgeted || ready.some((pod) => whyHeld(facts, pod)))
}

function causeOfGap(facts: RunFacts, workload: Workload, placements: readonly PodPlacement[]): Cause | undefined {
  const { ready } = workloadHealth(facts, workload)
  if (isKeptForGood(facts, ready)) return undefined
  if (workload.wanted === 1) {
    const first = workload.kind === 'Deployment' ? `, or annotate it with ${Annotation.startFirst}=true` : ''
    return { cause: 'one replica', fix: `run two replicas${first}` }
  }
  if (ready.length === 1) return { cause: 'its other pods are not Ready', fix: 'repair them' }
  if (placements.every(hasNoOtherNode)) return PINNED
  const cause = `it is annotated ${Annotation.waitForReady}=false`
  return workload.optsOut ? { cause, fix: 'remove the annotation' } : undefined
}

/** Pods that the drain does not move go down with their node. */
function undrained(facts: RunFacts, drained: readonly TrimmedPod[]): ForeseenGap[] {
  const why = { cause: 'the drain does not move its pods', fix: `remove their label ${DRAIN_LABELS[0]}` }
  return drained
    .filter((pod) => !needsNewPlace(pod) && isReadyPod(facts, pod))
    .flatMap((pod) => {
      const workload = workloadOfPod(facts, pod)
      const isAlone =
        workload && workloadHealth(facts, workload).ready.every((one) => one.spec?.nodeName === pod.spec?.nodeName)
      return isAlone ? gapOf(workload.name, why) : []
    })
}

/** The workloads whose evicted pods would not be recreated. `pods` are those that a drain would evict all the same. */
export function unrecoverable(facts: RunFacts, drained: readonly TrimmedPod[]) {
  return [...Map.groupBy(drained, (pod) => workloadOfPod(facts, pod))].flatMap(([workload, pods]) => {
    if (workload === undefined) return []
    if (irreplaceableMembers(facts, workload).some((pod) => pods.includes(pod)))
      return { workload: workload.name, cause: 'an earlier member is not Ready', pods: [] }
    const cause = lastingRefusal(facts, workload)
    return cause ? { workload: workload.name, cause, pods: pods.filter((pod) => !whyHeld(facts, pod)) } : []
  })
}

function daemonPods(facts: RunFacts): { name: string; all: number; ready: TrimmedPod[] }[] {
  return awaitedDaemonSets(facts).map((set) => {
    const pods = podsByController(facts.observed.scheduling?.pods ?? []).get(set.metadata.uid) ?? []
    return {
      name: nameWithKind('DaemonSet', set),
      all: pods.length,
      ready: pods.filter((pod) => isReadyPod(facts, pod)),
    }
  })
}

/** With surge, the daemon runs on the replacement before its node goes. */
function soleDaemons(facts: RunFacts, drained: readonly TrimmedPod[]): ForeseenGap[] {
  if (isReplace(facts.observed) && allowsSurge(facts.observed.operation.spec)) return []
  return daemonPods(facts)
    .filter(({ ready }) => ready.length === 1 && ready.every((pod) => drained.includes(pod)))
    .map(({ name }) => gapOf(name, { cause: 'it is Ready on one node', fix: 'run it on a second node' }))
}

export function alreadyShort(facts: RunFacts): string[] {
  const workloads = allWorkloads(facts).map((one) => ({
    name: one.name,
    all: one.wanted,
    ready: workloadHealth(facts, one).ready,
  }))
  return [...workloads, ...daemonPods(facts)]
    .filter(({ all, ready }) => ready.length < all)
    .map(({ name, all, ready }) => `${name} (${ready.length} of ${all} Ready)`)
}
