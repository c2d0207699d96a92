/**
 * Asks an autoscaler for room before pods are evicted, with a placeholder for each pod that fits nowhere:
 *
 *   the nodes are cordoned -> placeholders are created -> all have nodes -> one is deleted -> its pod moves -> the next
 *
 * The room is handed over for one pod at a time, because a small pod could otherwise take the place of a large one. No
 * placeholder is created during a handover, because it would take that place too. Nothing is stored: each step follows
 * from the Jobs and the pods. `availability/kept-for-room.ts` keeps the pods meanwhile.
 */

import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { memoize } from '../../../base/memoize.ts'
import { someOf } from '../../../base/some-of.ts'
import { needsNewPlace } from '../../drain/filters.ts'
import { podName } from '../../drain/pod.ts'
import { PLACEHOLDER_LIFE_MS, renderPlaceholder } from '../../node-jobs/placeholder-job.ts'
import { nodeOf } from '../../placement/future-nodes.ts'
import { judgePod } from '../../placement/pending-pods.ts'
import { placeholderPlace } from '../../placement/placeholder-place.ts'
import { placeholderClass } from '../../placement/placeholder-priority.ts'
import { rivalryOf } from '../../placement/placeholder-rivals.ts'
import { displacedPods } from '../availability/evicted-pods.ts'
import { lackingRoom, missingRoom } from '../availability/kept-for-room.ts'
import { podState } from '../availability/pod-state.ts'
import { movesPods } from '../availability/proof/targets.ts'
import { awaitsTrial } from '../availability/records/records.ts'
import { hasRestartUnderWay, placeholdersBeforeRestart } from '../availability/start-first.ts'
import { disturbedWorkloads } from '../availability/workload-health.ts'
import { isLive, leavingNodes } from '../availability/workloads.ts'
import { upcomingNodes } from '../batches/pick-batch.ts'
import { podsNeedingRoom } from '../limits/room.ts'
import type { Placeholder } from '../room-facts.ts'
import type { NodeAction } from '../state/action.ts'
import { isCancelled } from '../state/cancellation.ts'
import { isNotChosen } from '../state/command.ts'
import { makesRoom, nodesWithRoomMade, oldPoolLabels, unboundPlaceholders } from '../state/make-room.ts'
import { keepsEmptiedNodes } from '../state/profile.ts'
import type { RunFacts } from '../state/run-facts.ts'
import { podsOn } from '../state/run-facts.ts'
import { instead, note, POLL_MS, type Step } from '../state/step.ts'
import { freezesOf, giveUp, wait } from './wait.ts'

/** The most Jobs that one reconcile writes to. */
const MAX_JOB_WRITES = 50

type Write = Extract<NodeAction, { kind: 'WritePlaceholder' }>

/** The default window as a share of the chosen nodes. With at least `MIN_WINDOW`, two nodes share the wait for a launch. */
const WINDOW_SHARE = 0.1
const MIN_WINDOW = 2

/** How old an extension of a placeholder may get. The rest of its life covers an outage of the API server. */
const EXTEND_AFTER_MS = 60_000

/** How often Kobe looks for an autoscaler's Events, which it does not watch. */
const EVENT_POLL_MS = 1_000

/** Returns for how many nodes at a time room is made. If nodes come back, only the batch needs it, because each takes the next one's pods. */
export function windowSize(facts: RunFacts, batchSize: number): number {
  const { members, retired = [], capabilities } = facts.observed
  if (!keepsEmptiedNodes(facts.profile)) return batchSize
  const chosen = members.filter((member) => !isNotChosen(member)).length + retired.length
  return Math.max(batchSize, capabilities.roomWindow ?? Math.max(MIN_WINDOW, Math.floor(chosen * WINDOW_SHARE)))
}

/** Returns the step with the writes of placeholders that are due, or the step that has to come first. */
export function withRoom(facts: RunFacts, step: Step): Step {
  const { placeholders, placeholderError } = facts.observed
  const isActive = makesRoom(facts) && movesPods(facts) && !isWindingDown(facts)
  if (placeholders === undefined || placeholderError !== undefined) return (isActive && cannotBegin(facts)) || step
  // The placeholders go before the operation's last step, because nothing would delete them afterwards.
  const upkeep = isActive ? maintenance(facts) : deletions([...placeholders.values()])
  if (upkeep.length > 0) return instead(step, upkeep.slice(0, MAX_JOB_WRITES))
  return isActive ? withNextWrites(facts, step) : step
}

/** Returns the step that keeps the operation from its first cordon, if its placeholders are refused or cannot be read. */
function cannotBegin(facts: RunFacts): Step | undefined {
  const { placeholderError: error } = facts.observed
  if (error === undefined || (facts.batch ?? facts.lock.batches) !== undefined) return undefined
  const problem = { reason: NodeReason.RoomPending, message: error.message }
  return error.isRefusal ? giveUp(facts, problem) : wait(facts, [problem])
}

const isWindingDown = (facts: RunFacts): boolean =>
  (facts.lock.outcome ?? facts.lock.suspicion) !== undefined ||
  (facts.batch === undefined && (isCancelled(facts.observed) || freezesOf(facts).length > 0))

const deletions = (placeholders: readonly Placeholder[]): Write[] =>
  placeholders.flatMap(({ job }): Write[] => (job ? [{ kind: 'WritePlaceholder', change: 'Delete', job }] : []))

/** Returns the writes that delete the placeholders which are of no use any more, and extend the lives of the others. */
function maintenance(facts: RunFacts): Write[] {
  const { placeholders = new Map<string, Placeholder>(), scheduling } = facts.observed
  if (placeholders.size === 0 || scheduling === undefined) return []
  const waiting = new Set(
    [...nodesWithRoomMade(facts.observed)]
      .filter((name) => facts.byName.get(name)?.node?.cordon !== 'none' && !facts.skipped.has(name))
      .flatMap((name) => podsOn(facts, name).filter(needsNewPlace))
      .map(({ metadata }) => metadata.uid),
  )
  const isClosed = (name: string | undefined): boolean => {
    const node = name ? nodeOf(scheduling, name) : undefined
    return node !== undefined && (node.spec?.unschedulable === true || !hasReadyCondition(node))
  }
  const misplaced = withMisplacedPlaceholders(facts)
  return [...placeholders].flatMap(([uid, { job, pod }]): Write[] => {
    const isUseless = !waiting.has(uid) || misplaced.has(uid) || isClosed(pod?.spec?.nodeName)
    if (job === undefined || isUseless) return deletions([{ job }])
    const endsAt = facts.now + PLACEHOLDER_LIFE_MS
    const deadlineSeconds = Math.floor((endsAt - job.createdAt) / 1000)
    return endsAt - job.endsAt < EXTEND_AFTER_MS
      ? []
      : [{ kind: 'WritePlaceholder', change: 'Extend', job, deadlineSeconds }]
  })
}

const podsWithPlaceholders = memoize(
  ({ observed: { scheduling, placeholders } }: RunFacts): TrimmedPod[] =>
    scheduling?.pods.filter(({ metadata }) => placeholders?.has(metadata.uid)) ?? [],
)

/**
 * Returns the UIDs of the pods whose placeholders are bound to nodes that would not take the pods themselves. No
 * autoscaler acts for such a placeholder. The next one is made to avoid that node.
 */
function withMisplacedPlaceholders(facts: RunFacts): Set<string> {
  const { scheduling, placeholders } = facts.observed
  const misplaced = lackingRoom(facts).filter((pod) => {
    const node = placeholders?.get(pod.metadata.uid)?.pod?.spec?.nodeName
    return scheduling && node && rivalryOf(scheduling, pod, podsWithPlaceholders(facts)).rivals.has(node)
  })
  return new Set(misplaced.map(({ metadata }) => metadata.uid))
}

function withNextWrites(facts: RunFacts, step: Step): Step {
  const { actions = [], wakeAt = [], notes = [] } = step
  const isAwaited = unboundPlaceholders(facts.observed).length > 0
  const polled = { ...step, wakeAt: [...wakeAt, facts.now + (isAwaited ? EVENT_POLL_MS : POLL_MS)] }
  if (
    facts.batch === undefined ||
    step.hold ||
    actions.some(({ kind }) => kind === 'SetCluster') ||
    isHandingOver(facts)
  )
    return polled
  const pods = podsToMakeRoomFor(facts)
  if (pods.length > 0) {
    const asked = note(NodeReason.RoomPending, `asking the autoscaler for room for ${someOf(pods.map(podName))}`)
    return { ...polled, actions: [...actions, ...creations(facts, pods)], notes: [...notes, asked] }
  }
  const evicts = actions.some(({ kind }) => kind === 'DrainNode')
  return evicts && missingRoom(facts) === undefined ? { ...polled, actions: [...actions, ...handover(facts)] } : polled
}

/** Returns true from the deletion of a placeholder, or from an eviction, until the pod's successor has a node. */
function isHandingOver(facts: RunFacts): boolean {
  const terminating = new Set(
    [...leavingNodes(facts).values()].flatMap(
      ({ drain }) => drain?.blockers?.find(({ cause }) => cause === 'Terminating')?.pods ?? [],
    ),
  )
  // The cache may lag behind an eviction that the API server has accepted.
  const isJustEvicted = (pod: TrimmedPod): boolean => isLive(pod) && terminating.has(podName(pod))
  const isOnItsWay = (pod: TrimmedPod): boolean => podState(facts, pod).kind === 'Pending' || judgesToFit(facts, pod)
  return (
    [...(facts.observed.placeholders?.values() ?? [])].some(({ job }) => job === undefined) ||
    [...leavingNodes(facts).keys()].some((name) => podsOn(facts, name).some(isJustEvicted)) ||
    disturbedWorkloads(facts).some(({ awaitedSuccessors, uncreated }) => awaitedSuccessors > 0 && uncreated > 0) ||
    displacedPods(facts).some(isOnItsWay) ||
    hasRestartUnderWay(facts)
  )
}

/** Returns true if the scheduler has rejected the pod, but will place it at its next attempt. */
const judgesToFit = ({ observed: { scheduling } }: RunFacts, pod: TrimmedPod): boolean =>
  scheduling !== undefined && judgePod(scheduling, pod).verdict === 'Fits'

/** Returns the deletions that free the room of the next pod to move. Pods that have no placeholder go first. */
function handover(facts: RunFacts): Write[] {
  const drains = [...leavingNodes(facts).values()].map(({ drain }) => drain)
  if (drains.some((drain) => drain === undefined || drain.actions?.length)) return []
  const [next] = drains.flatMap((drain) => drain?.awaitsRoom ?? [])
  if (next !== undefined) return deletions([facts.observed.placeholders?.get(next) ?? {}])
  return awaitsTrial(facts) ? [] : deletions(placeholdersBeforeRestart(facts))
}

/**
 * Returns the pods of the window that fit nowhere and have no placeholder. A window opens when a pod of the batch lacks
 * room, or when the last pod of the previous window has moved. Once the change is proven, it also moves on during a
 * soak, so that the next machines are launched meanwhile.
 */
function podsToMakeRoomFor(facts: RunFacts): TrimmedPod[] {
  const { placeholders } = facts.observed
  const leaving = [...leavingNodes(facts).values()]
  const busy = leaving.filter(({ name }) => podsOn(facts, name).some(needsNewPlace))
  const isSoaking = facts.lock.proven === true && facts.lock.soakingPod !== undefined
  const isDue = busy.length === 0 ? placeholders?.size === 0 : isSoaking || lackingRoom(facts).length > 0
  if (!isDue || leaving.some(({ node }) => node?.cordon === 'none')) return []
  const ahead = keepsEmptiedNodes(facts.profile) && !isCancelled(facts.observed) ? upcomingNodes(facts) : []
  const window = [...busy, ...ahead.filter(({ node }) => node?.cordon !== 'none')].slice(
    0,
    windowSize(facts, facts.entries.size),
  )
  return podsNeedingRoom(facts, window).filter(({ metadata }) => !placeholders?.has(metadata.uid))
}

function creations(facts: RunFacts, pods: readonly TrimmedPod[]): Write[] {
  const { scheduling } = facts.observed
  const { makeRoom } = facts.spec.drain
  if (scheduling === undefined || makeRoom === undefined) return []
  const neighbours = { others: [...podsWithPlaceholders(facts), ...pods], oldPool: oldPoolLabels(facts) }
  const priorityClassName = placeholderClass(scheduling)?.metadata.name
  const priority = priorityClassName === undefined ? {} : { priorityClassName }
  return pods.slice(0, MAX_JOB_WRITES).map((pod) => ({
    kind: 'WritePlaceholder',
    change: 'Create',
    job: renderPlaceholder(makeRoom, pod, { ...placeholderPlace(scheduling, pod, neighbours), ...priority }, facts.now),
  }))
}
