/** What a plan says about workloads: which will have a gap, which Jobs will end, and what the operation does not wait for. */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { controllerOf } from '../../../api/resource.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { budgetName } from '../../drain/budgets.ts'
import { optsOut } from '../../drain/do-not-disrupt.ts'
import { DRAIN_LABELS, isLongJob, needsNewPlace } from '../../drain/filters.ts'
import { ownerName, podName } from '../../drain/pod.ts'
import type { PodPlacement } from '../../placement/model.ts'
import type { Note } from '../../plan.ts'
import { someOf } from '../../some-of.ts'
import { awaitedDaemonSets } from '../availability/daemons.ts'
import { MOST_NAMED } from '../availability/interruptions.ts'
import { irreplaceableMembers } from '../availability/last-replica.ts'
import { optsIn, startFirstNote, whyNotFirst } from '../availability/start-first.ts'
import type { Workload } from '../availability/workloads.ts'
import {
  allWorkloads,
  budgetsCovering,
  creationRefusal,
  findWorkload,
  isLive,
  isReadyPod,
  nameWithKind,
  podsByController,
  podsOn,
  readyPods,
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

export function workloadNotes(facts: RunFacts, batches: readonly DrainedTogether[]): Note[] {
  if (batches.every(({ members }) => members.length === 0)) return []
  const forecasts = batches.flatMap((batch) => forecast(facts, batch))
  const starts = new Map(forecasts.flatMap(({ start }) => (start ? [[start.message, start]] : [])))
  const members = batches.flatMap((batch) => batch.members)
  const pods = members.filter(isServing).flatMap(({ name }) => podsOn(facts, name))
  const isLong = (pod: TrimmedPod): boolean => isLongJob(pod, facts.spec.drain.waitCompleted?.matchLabels)
  const jobs = pods.filter((pod) => isRunningJob(pod) && !isLong(pod)).map(ownerName)
  const others = pods
    .filter(
      (pod) => needsNewPlace(pod) && controllerOf(pod)?.kind !== 'Job' && !findWorkload(facts, controllerOf(pod)?.uid),
    )
    .map(ownerName)
  const gaps = [...forecasts.flatMap(({ gap }) => gap ?? []), ...undrained(facts, pods), ...soleDaemons(facts, pods)]
  const { Interruption, DrainPreview } = NodeReason
  return [
    ...listing(Interruption, 'these workloads will be without a Ready pod for a while', gaps, 'Warning'),
    ...listing(
      Interruption,
      `these will be ended while running, and fail if they have no retry left, unless their pods have the label ${DRAIN_LABELS[0]}=wait-completed`,
      jobs,
      'Warning',
    ),
    ...listing(
      Interruption,
      'evicted pods of these workloads would not come back, which stops the operation',
      unrecoverable(facts, pods),
      'Warning',
    ),
    ...[...starts.values()].sort((a, b) => b.level.localeCompare(a.level)).slice(0, MOST_NAMED),
    ...listing(DrainPreview, 'the operation does not wait for pods that are not Ready now', alreadyShort(facts)),
    ...listing(
      DrainPreview,
      'how many pods these owners want is unknown, so their successors only have to be scheduled and not crash',
      others,
    ),
  ]
}

/** Judges the workloads whose Ready pods are all in this batch. */
function forecast(
  facts: RunFacts,
  { members, placements }: DrainedTogether,
): { gap?: string | undefined; start?: Note | undefined }[] {
  const nodes = members.map(({ name }) => name)
  return [...Map.groupBy(placements, ({ controllerUid }) => findWorkload(facts, controllerUid))].flatMap(
    ([workload, own]) => {
      const ready = workload === undefined ? [] : readyPods(facts, workload)
      const moved = new Set(own.map(({ pod }) => pod))
      if (workload === undefined || ready.length === 0 || !ready.every((pod) => moved.has(podName(pod)))) return []
      const why = causeOfGap(facts, workload, own)
      const gap = why && `${workload.name} (${why})`
      if (!optsIn(facts, workload)) return { gap, start: misplacedOptIn(workload) }
      const obstacle = whyNotFirst(facts, workload, nodes)
      return { gap: obstacle && gap, start: startFirstNote(workload, obstacle) }
    },
  )
}

const misplacedOptIn = (workload: Workload): Note | undefined => {
  const { metadata, spec } = workload.object
  const isSet = (annotations: Readonly<Record<string, string>> = {}): boolean =>
    annotations[Annotation.startFirst]?.toLowerCase() === 'true'
  if (workload.kind === 'Deployment' ? !isSet(spec.template.metadata?.annotations) : !isSet(metadata.annotations))
    return undefined
  return startFirstNote(workload, `${Annotation.startFirst} takes effect only in the metadata of a Deployment itself`)
}

function causeOfGap(facts: RunFacts, workload: Workload, placements: readonly PodPlacement[]): string | undefined {
  const ready = readyPods(facts, workload)
  const [budget] = ready.flatMap((pod) => budgetsCovering(facts, pod))
  const { expectedPods = 0, desiredHealthy = 0 } = budget?.status ?? {}
  if (budget !== undefined && expectedPods - desiredHealthy < ready.length && !isForced(facts)) return undefined
  if (workload.wanted === 1) return 'one replica'
  if (ready.length === 1) return 'its other pods are not Ready'
  if (placements.every(({ verdict }) => verdict === 'Waits' || verdict === 'DoesNotFit'))
    return 'its pods fit on no other node'
  if (budget !== undefined) return `PodDisruptionBudget ${budgetName(budget)} does not prevent it`
  return optsOut(workload.object) ? `it is annotated ${Annotation.waitForReady}=false` : undefined
}

/** Pods that the drain does not move go down with their node. */
function undrained(facts: RunFacts, drained: readonly TrimmedPod[]): string[] {
  return drained
    .filter((pod) => !needsNewPlace(pod) && isReadyPod(facts, pod))
    .flatMap((pod) => {
      const workload = findWorkload(facts, controllerOf(pod)?.uid)
      const isAlone = workload && readyPods(facts, workload).every((one) => one.spec?.nodeName === pod.spec?.nodeName)
      return isAlone ? `${workload.name} (the drain does not move its pods)` : []
    })
}

function unrecoverable(facts: RunFacts, drained: readonly TrimmedPod[]): string[] {
  return [...Map.groupBy(drained, (pod) => findWorkload(facts, controllerOf(pod)?.uid))].flatMap(([workload, pods]) => {
    if (workload === undefined) return []
    if (irreplaceableMembers(facts, workload).some((pod) => pods.includes(pod)))
      return `${workload.name} (an earlier member is not Ready)`
    const refusal = workload.pods.filter(isLive).length < workload.wanted && creationRefusal(facts, workload)
    return refusal ? `${workload.name} (${refusal})` : []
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
function soleDaemons(facts: RunFacts, drained: readonly TrimmedPod[]): string[] {
  if (isReplace(facts.observed) && allowsSurge(facts.observed.operation.spec)) return []
  return daemonPods(facts)
    .filter(({ ready }) => ready.length === 1 && ready.every((pod) => drained.includes(pod)))
    .map(({ name }) => `${name} (it is Ready on one node)`)
}

function alreadyShort(facts: RunFacts): string[] {
  const workloads = allWorkloads(facts).map((one) => ({
    name: one.name,
    all: one.wanted,
    ready: readyPods(facts, one),
  }))
  return [...workloads, ...daemonPods(facts)]
    .filter(({ all, ready }) => ready.length < all)
    .map(({ name, all, ready }) => `${name} (${ready.length} of ${all} Ready)`)
}
