/**
 * Predicts which workloads and Services will have a gap (no Ready pod, or no majority) during an operation, why, and
 * what would avoid it.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { DRAIN_LABELS, needsNewPlace } from '../../drain/filters.ts'
import { ownerName, podName, podsByController } from '../../drain/pod.ts'
import { servicesOf } from '../../drain/services.ts'
import type { PodPlacement } from '../../placement/model.ts'
import type { Note } from '../../plan.ts'
import { whyHeld } from '../availability/blocking-pods.ts'
import { awaitedDaemonSets } from '../availability/daemons.ts'
import { groupOf } from '../availability/groups.ts'
import { primaryServices } from '../availability/members.ts'
import { budgetOfWorkload, majorityOf, workloadSet } from '../availability/pod-sets.ts'
import { fullQuota } from '../availability/refusals/quotas.ts'
import { exclusiveClaim, optsIn, startFirstNote, whyNotFirst } from '../availability/start-first.ts'
import { healthOfPod, workloadHealth } from '../availability/workload-health.ts'
import { findWorkload, isReadyPod, nameWithKind, type Workload, workloadOfPod } from '../availability/workloads.ts'
import { podsWithoutRoom } from '../limits/room.ts'
import type { ClusterNode } from '../model.ts'
import type { ForeseenGap } from '../state/cluster-insight.ts'
import { allowsSurge } from '../state/ledger.ts'
import { waitsForNewNodes } from '../state/make-room.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import { isForced, type RunFacts } from '../state/run-facts.ts'

export interface DrainedTogether {
  readonly members: readonly ClusterNode[]
  readonly placements: readonly PodPlacement[]
}

type Cause = Pick<ForeseenGap, 'cause' | 'fix'>

const gapOf = (workload: string, cause: Cause): ForeseenGap => ({ workload, loses: 'EveryPod', ...cause })

/**
 * Returns the predicted gap, if any, of each workload that has pods in this batch. For a workload with the
 * `start-first` annotation, it also returns a note on whether the new pod can start first.
 */
export function forecast(
  facts: RunFacts,
  { members, placements }: DrainedTogether,
): { gap?: ForeseenGap | undefined; start?: Note | undefined }[] {
  const nodes = members.map(({ name }) => name)
  return [...Map.groupBy(placements, ({ controllerUid }) => findWorkload(facts, controllerUid))].flatMap(
    ([workload, own]) => {
      if (workload === undefined) return []
      const { ready } = workloadHealth(facts, workload)
      const moved = new Set(own.map(({ pod }) => pod))
      const isMoved = (pod: TrimmedPod): boolean => groupOf(facts, pod).some((one) => moved.has(podName(one)))
      if (ready.length === 0 || !ready.every(isMoved)) return { gap: lostMajority(facts, workload, own) }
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

/** Returns true if the pod stays without a node while its siblings are evicted. A retirement keeps them until a node has come. */
const isDownForLong = (facts: RunFacts, placement: PodPlacement): boolean =>
  hasNoOtherNode(placement) && !waitsForNewNodes(facts)

const PINNED: Cause = {
  cause: 'its pods fit on no other node',
  fix: 'make room for them, or let them run on other nodes',
}

function lostMajority(facts: RunFacts, workload: Workload, own: readonly PodPlacement[]): ForeseenGap | undefined {
  const majority = majorityOf(facts, workload)
  const ready = majority && workloadHealth(facts, workload).ready.length
  const isLost = ready > majority && ready - own.filter((one) => isDownForLong(facts, one)).length < majority
  return isLost ? { ...gapOf(workload.name, PINNED), loses: 'Majority' } : undefined
}

const misplacedOptIn = (workload: Workload): Note | undefined => {
  const { metadata, spec } = workload.object ?? {}
  const { annotations } = (workload.kind === 'Deployment' ? spec?.template.metadata : metadata) ?? {}
  if (annotations?.[Annotation.startFirst]?.toLowerCase() !== 'true') return undefined
  return startFirstNote(workload, `${Annotation.startFirst} takes effect only in the metadata of a Deployment itself`)
}

/**
 * Returns true if a PodDisruptionBudget or Kobe's own rules would never let the workload's last pod be evicted. Such a
 * workload has no gap, because the drain of its node is blocked instead.
 */
function isKeptForGood(facts: RunFacts, workload: Workload): boolean {
  const { ready } = workloadHealth(facts, workload)
  const budget = budgetOfWorkload(facts, workload)
  const { expectedPods = 0, desiredHealthy = 0 } = budget?.status ?? {}
  const isBudgeted = budget !== undefined && expectedPods - desiredHealthy < ready.length
  return (
    !isForced(facts) &&
    (isBudgeted || workloadSet(facts, workload).floor?.kind === 'Starting' || ready.some((pod) => whyHeld(facts, pod)))
  )
}

function causeOfGap(facts: RunFacts, workload: Workload, placements: readonly PodPlacement[]): Cause | undefined {
  const { ready } = workloadHealth(facts, workload)
  if (isKeptForGood(facts, workload)) return undefined
  if (workload.wanted === 1) return singleReplica(facts, workload, placements)
  if (ready.length === 1) return { cause: 'its other pods are not Ready', fix: 'repair them' }
  if (placements.every((one) => isDownForLong(facts, one))) return PINNED
  const cause = `it is annotated ${Annotation.waitForReady}=false`
  return workload.optsOut ? { cause, fix: 'remove the annotation' } : undefined
}

/** Returns the gaps of workloads whose Ready pods are all on one node and are skipped by the drain. Such pods go down with their node. */
export function undrained(facts: RunFacts, drained: readonly TrimmedPod[]): ForeseenGap[] {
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

export function daemonPods(facts: RunFacts): { name: string; all: number; ready: TrimmedPod[] }[] {
  return awaitedDaemonSets(facts).map((set) => {
    const pods = podsByController(facts.observed.scheduling?.pods ?? []).get(set.metadata.uid) ?? []
    return {
      name: nameWithKind('DaemonSet', set),
      all: pods.length,
      ready: pods.filter((pod) => isReadyPod(facts, pod)),
    }
  })
}

/**
 * Returns a gap for each DaemonSet whose only Ready pod is on a drained node. A rotation with surge has none, because
 * the DaemonSet runs on the replacement before the old node goes. A retirement has its own rule for DaemonSets.
 */
export function soleDaemons(facts: RunFacts, drained: readonly TrimmedPod[]): ForeseenGap[] {
  if (
    keepsEmptiedNodes(facts.profile) ||
    (facts.profile.launchesMachines && allowsSurge(facts.observed.operation.spec))
  )
    return []
  return daemonPods(facts)
    .filter(({ ready }) => ready.length === 1 && ready.every((pod) => drained.includes(pod)))
    .map(({ name }) => gapOf(name, { cause: 'it is Ready on one node', fix: 'run it on a second node' }))
}

/**
 * Returns the cause and the fix for the gap of a workload with one replica. A second replica is not advised if it would
 * fit on no other node, would need the same exclusive volume, or is ruled out by the strategy `Recreate`.
 */
function singleReplica(facts: RunFacts, workload: Workload, placements: readonly PodPlacement[]): Cause {
  const cause = 'one replica'
  const window = 'choose a time at which it may be down'
  if (placements.every(hasNoOtherNode)) return { cause: `${cause}, which fits on no other node`, fix: window }
  if (workload.kind !== 'Deployment') return { cause, fix: 'run two replicas' }
  if (workload.object.spec.strategy?.type === 'Recreate' || workload.pods.some((pod) => exclusiveClaim(facts, pod)))
    return { cause: `${cause}, which cannot run twice`, fix: window }
  const nodes = placements.map(({ from }) => from)
  const mayStartFirst = whyNotFirst(facts, workload, nodes) === undefined
  const fix = `run two replicas${mayStartFirst ? `, or annotate it with ${Annotation.startFirst}=true` : ''}`
  const [quota] = workload.pods.flatMap((pod) => fullQuota(facts.observed.scheduling, pod) ?? [])
  return { cause, fix: quota === undefined ? fix : `raise ${quota}, and then ${fix}` }
}

export const failovers = (facts: RunFacts, drained: readonly TrimmedPod[]): ForeseenGap[] =>
  drained.flatMap((pod) =>
    primaryServices(facts, pod)
      .filter(() => !whyHeld(facts, pod))
      .map((service) =>
        gapOf(nameWithKind('Service', service), {
          cause: `its primary ${podName(pod)} fails over`,
          fix: 'let its clients retry',
        }),
      ),
  )

/**
 * Returns the pods that the batch's evicted pods will preempt on their new nodes. A preemption that blocks the drain is
 * left out, because it does not happen.
 */
export function victimsOf(facts: RunFacts, { placements }: DrainedTogether): TrimmedPod[] {
  const blocked = podsWithoutRoom(facts, placements)
  return placements.flatMap((one) => (one.preemption && !blocked.includes(one) ? one.preemption.victims : []))
}

/** Returns the pods of negative priority that the batch's pods will preempt, and that a Service selects. Their loss is a gap too. */
export const servedPlaceholders = ({ observed }: RunFacts, { placements }: DrainedTogether): TrimmedPod[] =>
  placements
    .flatMap(({ placeholders = [] }) => placeholders)
    .filter((pod) => servicesOf(pod, observed.scheduling?.services).length > 0)

export const preemptedWhole = (facts: RunFacts, victims: readonly TrimmedPod[]): ForeseenGap[] =>
  victims
    .filter((pod) => isReadyPod(facts, pod) && healthOfPod(facts, pod)?.ready.every((one) => victims.includes(one)))
    .map((pod) =>
      gapOf(ownerName(pod), {
        cause: 'pods of higher priority take its place',
        fix: 'add room, or raise its priority',
      }),
    )
