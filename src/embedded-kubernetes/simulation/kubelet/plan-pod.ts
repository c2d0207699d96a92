/**
 * Plans what the simulated kubelet does for one pod on its node. The first case that matches applies:
 *
 * - Being deleted: the containers stop after the stop delay, or when the grace period ends. The pod gets its final
 *   phase, and is removed.
 * - `ended`: nothing happens.
 * - `new`: the pod becomes Pending. In a strict cluster, it fails if the node cannot take it.
 * - `init`: the init containers run in order, and each takes one start delay. In a strict cluster, an obstacle such as
 *   a missing Secret blocks them.
 * - `creating`: the pod becomes Running after the start delay, unless an obstacle or a failed image pull blocks it. It
 *   gets a warning for each obstacle that did not block it.
 * - `running` since before the node's last boot: the containers are restarted.
 * - `running`: the pod becomes Ready after the ready delay. If its containers exit, they restart or the pod becomes
 *   Succeeded or Failed.
 * - `backoff`: the containers restart, at once the first time and then after doubling delays.
 */

import { type ContainerState, PODS, type Pod } from '../../../api/builtin/pod.ts'
import { closedGates } from '../../../api/readiness-gates.ts'
import { formatTimestamp, parseTimestamp } from '../../../api/timestamp.ts'
import { assertNever } from '../../../base/assert-never.ts'
import { backoffMs } from '../../../base/backoff.ts'
import { earliest } from '../../../base/earliest.ts'
import { type Action, NOTHING, type Note, type Plan } from '../../workload-controllers/engine/plan.ts'
import { isFinished, isReady } from '../../workload-controllers/objects/pods.ts'
import { type Obstacle, passingNote } from '../checks/obstacle.ts'
import type { Timings } from '../timings.ts'
import { type Stage, stageOf } from './container-stage.ts'
import { type PodScript, scriptOf } from './pod-script.ts'
import { type Change, changedStatus, heldStatus, initStatuses } from './pod-status.ts'

export interface ObservedPod {
  readonly pod: Pod
  readonly nodeIp: string
  /** The time at which the node booted, in epoch milliseconds. */
  readonly bootedAt: number
  /** Whether the node cannot pull any image. */
  readonly cannotPull?: boolean
  /** The time at which the pod entered its current stage, in epoch milliseconds. */
  readonly since: number
  readonly timings: Timings
  /** Whether an obstacle such as a missing Secret blocks the pod, instead of only causing a warning. The default is false. */
  readonly strict?: boolean
  /** The problems that would stop the pod on a real cluster. They are given only until its containers run. */
  readonly obstacles?: readonly Obstacle[]
  /** The message of the last Event about an obstacle. */
  readonly reported?: string | undefined
  /** The delay before a blocked pod is checked again, in milliseconds. */
  readonly recheckMs?: number
}

interface Situation extends ObservedPod {
  readonly script: PodScript
  readonly now: number
}

export function planPod(observed: ObservedPod, now: number): Plan<'Pod'> {
  const { pod, timings, bootedAt } = observed
  const situation: Situation = { ...observed, script: scriptOf(pod, timings, observed.strict), now }
  if (pod.metadata.deletionTimestamp !== undefined) return planEnd(situation)
  const stage = stageOf(pod)
  switch (stage.kind) {
    case 'ended':
      return NOTHING
    case 'new':
      return reject(situation) ?? accept(situation)
    case 'init':
      return after(
        situation,
        situation.script.startDelayMs,
        () => hold(situation, stage.index) ?? initialise(situation, stage.index),
      )
    case 'creating':
      return after(
        situation,
        situation.script.startDelayMs,
        () => hold(situation) ?? pull(situation) ?? start(situation, 0),
      )
    case 'running':
      return isOfFormerBoot(stage, bootedAt) ? restartAfterBoot(situation, stage) : keepRunning(situation, stage)
    case 'backoff':
      return after(situation, restartDelayMs(situation), () => start(situation, restarts(pod) + 1))
    default:
      return assertNever(stage)
  }
}

function after({ since, now }: Situation, delayMs: number, act: () => Plan): Plan {
  const left = since + delayMs - now
  return left > 0 ? { actions: [], notes: [], requeueAfterMs: left } : act()
}

function write({ pod, nodeIp, now }: Situation, change: Omit<Change, 'nodeIp'>): Action {
  const status = changedStatus(pod, { ...change, nodeIp }, now)
  return { kind: 'PatchStatus', type: PODS, object: pod, status }
}

function restarts({ status }: Pod): number {
  return status?.containerStatuses?.[0]?.restartCount ?? 0
}

function accept(situation: Situation): Plan {
  const { pod, now } = situation
  const hasInit = (pod.spec.initContainers ?? []).length > 0
  const state = { waiting: { reason: hasInit ? 'PodInitializing' : 'ContainerCreating' } }
  const init = hasInit ? { initContainerStatuses: initStatuses(pod, -1, now) } : {}
  return { actions: [write(situation, { phase: 'Pending', state, ready: false, ...init })], notes: [] }
}

function initialise(situation: Situation, index: number): Plan {
  const { pod, now } = situation
  const state = { waiting: { reason: 'PodInitializing' } }
  const initContainerStatuses = initStatuses(pod, index, now)
  return { actions: [write(situation, { phase: 'Pending', state, ready: false, initContainerStatuses })], notes: [] }
}

const blocking = ({ strict, obstacles = [] }: Situation): Obstacle[] =>
  strict ? obstacles.filter(({ excuse }) => excuse === undefined) : []

function reject(situation: Situation): Plan | undefined {
  const { pod, now } = situation
  const { reason, message } = blocking(situation).find(({ effect }) => effect === 'rejects') ?? {}
  if (reason === undefined || message === undefined) return undefined
  const status = {
    ...pod.status,
    phase: 'Failed',
    reason,
    message: `Pod was rejected: ${message}`,
    startTime: formatTimestamp(now),
  }
  return {
    actions: [{ kind: 'PatchStatus', type: PODS, object: pod, status }],
    notes: [{ type: 'Warning', reason, message }],
  }
}

/**
 * Returns a plan that keeps the pod waiting if an obstacle blocks the init container at `index`, or the main containers
 * if there is no index. Returns undefined if nothing blocks them.
 */
function hold(situation: Situation, index?: number): Plan | undefined {
  const { pod, reported, recheckMs } = situation
  const next = index === undefined ? pod.spec.containers : (pod.spec.initContainers ?? []).slice(index, index + 1)
  const obstacle = blocking(situation).find(
    ({ effect, container }) =>
      effect === 'holds' && (container === undefined || next.some(({ name }) => name === container)),
  )
  if (obstacle === undefined) return undefined
  const { reason, message } = obstacle
  const note: Note = { type: 'Warning', reason, message: reason === 'Failed' ? `Error: ${message}` : message }
  if (note.message === reported) return { ...NOTHING, requeueAfterMs: recheckMs }
  return {
    actions: [{ kind: 'PatchStatus', type: PODS, object: pod, status: heldStatus(pod, obstacle) }],
    notes: [note],
    requeueAfterMs: recheckMs,
  }
}

/** Returns a plan that keeps the pod in `ImagePullBackOff`, or undefined if its image can be pulled. */
function pull(situation: Situation): Plan | undefined {
  const { pod, script } = situation
  if (!script.noImage && !situation.cannotPull) return undefined
  const waiting = { reason: 'ImagePullBackOff', message: `Back-off pulling image "${pod.spec.containers[0]?.image}"` }
  const isReported = pod.status?.containerStatuses?.[0]?.state?.waiting?.reason === waiting.reason
  return {
    actions: isReported ? [] : [write(situation, { phase: 'Pending', state: { waiting }, ready: false })],
    notes: [],
  }
}

function start(situation: Situation, restartCount: number): Plan {
  const { pod, script, now } = situation
  const state = { running: { startedAt: formatTimestamp(now) } }
  const lastTerminated = pod.status?.containerStatuses?.[0]?.state?.terminated
  const lastState = lastTerminated === undefined ? {} : { lastState: { terminated: lastTerminated } }
  const ready = script.readyDelayMs === 0 && !script.neverReady
  const notes = pod.spec.containers.map(
    (): Note => ({ type: 'Normal', reason: 'Started', message: 'Container started' }),
  )
  const stops = blocking(situation)
  const warnings = (situation.obstacles ?? []).map(
    (one): Note =>
      stops.includes(one) ? { type: 'Warning', reason: one.reason, message: one.message } : passingNote(one),
  )
  const actions = [write(situation, { phase: 'Running', state, ready, restartCount, ...lastState })]
  return { actions, notes: [...notes, ...warnings] }
}

type Running = Extract<Stage, { kind: 'running' }>

/**
 * Reports whether the containers started before the node's last boot. The boot time is rounded down, because
 * `startedAt` has only whole seconds.
 */
function isOfFormerBoot({ startedAt }: Running, bootedAt: number): boolean {
  return (parseTimestamp(startedAt) ?? 0) < Math.floor(bootedAt / 1000) * 1000
}

function restartAfterBoot(situation: Situation, { startedAt }: Running): Plan {
  const { pod, now } = situation
  const finishedAt = formatTimestamp(now)
  const lastState = { terminated: { exitCode: 255, reason: 'Unknown', startedAt, finishedAt } }
  const state = { running: { startedAt: finishedAt } }
  const change = { phase: 'Running', state, ready: false, restartCount: restarts(pod) + 1, lastState }
  return { actions: [write(situation, change)], notes: [] }
}

function keepRunning(situation: Situation, stage: Running): Plan {
  const { pod, script, since, now } = situation
  const readyInMs = script.neverReady ? undefined : since + script.readyDelayMs - now
  const endsInMs = script.end === undefined ? undefined : since + script.end.afterMs - now
  if (endsInMs !== undefined && endsInMs <= 0) return endByItself(situation, stage)
  const shouldBeReady = readyInMs !== undefined && readyInMs <= 0
  const requeueAfterMs = earliest(...[endsInMs, readyInMs].filter((wait) => wait !== undefined && wait > 0))
  // Readiness is also corrected if something else, such as the node lifecycle controller, has changed it in the meantime.
  const differs = (shouldBeReady || script.neverReady) && !showsReadiness(pod, shouldBeReady)
  const state = pod.status?.containerStatuses?.[0]?.state ?? {}
  const actions =
    differs || hasNewDebugContainer(pod) ? [write(situation, { phase: 'Running', state, ready: shouldBeReady })] : []
  return { actions, notes: [], requeueAfterMs }
}

function showsReadiness(pod: Pod, containersReady: boolean): boolean {
  if (closedGates(pod).length === 0) return isReady(pod) === containersReady
  return !isReady(pod) && pod.status?.containerStatuses?.[0]?.ready === containersReady
}

function hasNewDebugContainer({ spec, status }: Pod): boolean {
  return (spec.ephemeralContainers?.length ?? 0) > (status?.ephemeralContainerStatuses?.length ?? 0)
}

function endByItself(situation: Situation, { startedAt }: Running): Plan {
  const { pod, script, now } = situation
  const exitCode = script.end?.exitCode ?? 0
  const terminated = terminatedState(exitCode, startedAt, now)
  const { restartPolicy = 'Always' } = pod.spec
  const restarted = restartPolicy === 'Always' || (restartPolicy === 'OnFailure' && exitCode !== 0)
  if (!restarted) {
    const phase = exitCode === 0 ? 'Succeeded' : 'Failed'
    return { actions: [write(situation, { phase, state: { terminated }, ready: false })], notes: [] }
  }
  const waits = restarts(pod) > 0
  const state: ContainerState = waits ? { waiting: { reason: 'CrashLoopBackOff' } } : { terminated }
  const change = { phase: 'Running', state, ready: false, lastState: { terminated } }
  const message = `Back-off restarting failed container ${pod.spec.containers[0]?.name} in pod ${pod.metadata.name}`
  const notes: Note[] = waits ? [{ type: 'Warning', reason: 'BackOff', message }] : []
  return { actions: [write(situation, change)], notes }
}

function terminatedState(exitCode: number, startedAt: string, now: number): ContainerState['terminated'] & object {
  const reason = exitCode === 0 ? 'Completed' : 'Error'
  return { exitCode, reason, startedAt, finishedAt: formatTimestamp(now) }
}

const MAX_BACKOFF = 30

function restartDelayMs({ pod, timings }: Situation): number {
  const baseMs = timings.restartBackoffMs
  return backoffMs(restarts(pod), { baseMs, maxMs: baseMs * MAX_BACKOFF })
}

function planEnd(situation: Situation): Plan<'Pod'> {
  const { pod, script, since, now } = situation
  const { deletionTimestamp = '', deletionGracePeriodSeconds = 0, finalizers = [] } = pod.metadata
  const deadline = parseTimestamp(deletionTimestamp) ?? now
  const stopped = script.ignoreTermination ? deadline : Math.min(since + script.stopDelayMs, deadline)
  const left = isFinished(pod) || deletionGracePeriodSeconds === 0 ? 0 : stopped - now
  if (left > 0) return { actions: [], notes: [], requeueAfterMs: left }
  const remove: Action<'Pod'> = { kind: 'Delete', type: PODS, object: pod, gracePeriodSeconds: 0 }
  const held = finalizers.length > 0
  return {
    // The last status comes first, because a client may wait for the pod to be unready, and cannot see that once it is gone.
    actions: [
      ...(isFinished(pod) ? [] : [endStatus(situation)]),
      ...(held && deletionGracePeriodSeconds === 0 ? [] : [remove]),
    ],
    notes: [],
  }
}

function endStatus(situation: Situation): Action {
  const { pod, script, now } = situation
  const { startedAt = formatTimestamp(now) } = pod.status?.containerStatuses?.[0]?.state?.running ?? {}
  // A pod that should run to completion has not succeeded if it is stopped early, so it exits with 143, the code for SIGTERM.
  const terminated = (pod.spec.restartPolicy ?? 'Always') === 'Always' ? 0 : 143
  // A pod that is deleted before its containers have started fails too.
  const exitCode = script.ignoreTermination || pod.status?.phase !== 'Running' ? 137 : terminated
  const state = { terminated: terminatedState(exitCode, startedAt, now) }
  return write(situation, { phase: exitCode === 0 ? 'Succeeded' : 'Failed', state, ready: false })
}
