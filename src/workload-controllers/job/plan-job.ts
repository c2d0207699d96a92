/**
 * What a Job needs next [k8s job controller]. First hit wins:
 *
 *   finished      -> nothing more, but the end of `ttlSecondsAfterFinished`
 *   too many failures, or past its deadline -> its pods go, condition Failed
 *   enough successes -> condition Complete
 *   suspended     -> its pods go
 *   else          -> as many pods as `parallelism` and the missing completions allow; after a failure with a growing wait
 */

import { JOBS, type Job } from '../../api/builtin/batch.ts'
import type { CoreCondition } from '../../api/builtin/common.ts'
import { PODS, type Pod } from '../../api/builtin/pod.ts'
import { isDeleting } from '../../api/resource.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import { backoffMs } from '../../base/backoff.ts'
import type { Action, Note, Plan } from '../engine/plan.ts'
import { CREATE_BURST } from '../engine/pod-limit.ts'
import { withCondition } from '../objects/conditions.ts'
import { conditionOf, isActive, isFinished, isReady, ownerReferenceTo, podFromTemplate } from '../objects/pods.ts'
import { COMPLETION_INDEX, completedRanges, countIndexes, formatRanges, indexedSpec, openIndexes } from './indexes.ts'
import { holdsItsPlace, TRACKING_FINALIZER, tally, untrack, untrackListed } from './tracking.ts'

export interface ObservedJob {
  readonly job: Job
  /** The pods that it controls. */
  readonly pods: readonly Pod[]
}

interface Situation extends ObservedJob {
  readonly active: readonly Pod[]
  readonly succeeded: number
  readonly failed: number
  /** The UIDs of pods that are part of those two numbers, and not yet of the counts in the status. */
  readonly uncounted: { readonly succeeded: readonly string[]; readonly failed: readonly string[] }
  readonly now: number
}

const FIRST_WAIT_MS = 10_000
const LONGEST_WAIT_MS = 360_000

export function planJob({ job, pods }: ObservedJob, now: number): Plan {
  if (isDeleting(job)) return { actions: [], notes: [] }
  const finished = endedCondition(job)
  if (finished !== undefined) return afterEnd(job, finished, now)
  const [succeeded, failed] = [tally(job, pods, 'succeeded'), tally(job, pods, 'failed')]
  const situation: Situation = {
    job,
    pods,
    now,
    active: pods.filter(isActive),
    succeeded: isIndexed(job) ? countIndexes(completedRanges(job, pods)) : succeeded.total,
    failed: failed.total,
    uncounted: { succeeded: succeeded.uncounted, failed: failed.uncounted },
  }
  const failure = failureOf(situation)
  // The last status counts every pod at once, and `planReleasedPod` then removes the finalizers.
  const settled = { ...situation, uncounted: { succeeded: [], failed: [] } }
  if (failure !== undefined) return failJob(settled, failure)
  if (isComplete(situation)) return completeJob(settled)
  const plan = job.spec.suspend ? suspendJob(situation) : runJob(situation)
  return { ...plan, actions: [...untrackListed(job, pods), ...plan.actions] }
}

/** Removes the finalizer from a pod that no Job is going to count. */
export function planReleasedPod({ pod, job }: { readonly pod: Pod; readonly job: Job | undefined }): Plan {
  const isCounted = job !== undefined && !isDeleting(job) && endedCondition(job) === undefined
  return { actions: isCounted ? [] : untrack(pod), notes: [] }
}

const isIndexed = ({ spec }: Job): boolean => spec.completionMode === 'Indexed'

export function endedCondition({ status }: Job): CoreCondition | undefined {
  return status?.conditions?.find(({ type, status: is }) => (type === 'Complete' || type === 'Failed') && is === 'True')
}

function afterEnd(job: Job, { lastTransitionTime = '' }: CoreCondition, now: number): Plan {
  const { ttlSecondsAfterFinished: ttl } = job.spec
  const endedAt = parseTimestamp(lastTransitionTime)
  if (ttl === undefined || endedAt === undefined) return { actions: [], notes: [] }
  const left = endedAt + ttl * 1000 - now
  if (left > 0) return { actions: [], notes: [], requeueAfterMs: left }
  return { actions: [{ kind: 'Delete', type: JOBS, object: job }], notes: [] }
}

function failureOf({ job, active, failed, now }: Situation): { reason: string; message: string } | undefined {
  const { backoffLimit = 6, template } = job.spec
  // With OnFailure the pod never fails: its restarts count instead.
  const containers =
    template.spec.restartPolicy === 'OnFailure' ? active.flatMap(({ status }) => status?.containerStatuses ?? []) : []
  const restarts = containers.reduce((sum, { restartCount }) => sum + restartCount, 0)
  if (failed > backoffLimit || restarts >= Math.max(1, backoffLimit)) {
    return { reason: 'BackoffLimitExceeded', message: 'Job has reached the specified backoff limit' }
  }
  const left = deadlineInMs(job, now)
  if (left !== undefined && left <= 0) {
    return { reason: 'DeadlineExceeded', message: 'Job was active longer than specified deadline' }
  }
  return undefined
}

function deadlineInMs({ spec, status }: Job, now: number): number | undefined {
  const startedAt = parseTimestamp(status?.startTime)
  if (spec.activeDeadlineSeconds === undefined || startedAt === undefined) return undefined
  return startedAt + spec.activeDeadlineSeconds * 1000 - now
}

/** Without `completions`: one success, and then no pod is left at work. */
function isComplete({ job, active, succeeded }: Situation): boolean {
  const { completions } = job.spec
  return completions === undefined ? succeeded > 0 && active.length === 0 : succeeded >= completions
}

function failJob(situation: Situation, { reason, message }: { reason: string; message: string }): Plan {
  const conditions = ended(situation, 'FailureTarget', 'Failed', { reason, message })
  return {
    actions: situation.active.flatMap(stopPod),
    notes: [{ type: 'Warning', reason, message }],
    status: { ...countsOf(situation), active: 0, ready: 0, conditions },
  }
}

function completeJob(situation: Situation): Plan {
  const why = { reason: 'CompletionsReached', message: 'Reached expected number of succeeded pods' }
  const conditions = ended(situation, 'SuccessCriteriaMet', 'Complete', why)
  return {
    actions: situation.active.flatMap(stopPod),
    notes: [{ type: 'Normal', reason: 'Completed', message: 'Job completed' }],
    status: {
      ...countsOf(situation),
      active: 0,
      ready: 0,
      completionTime: formatTimestamp(situation.now),
      conditions,
    },
  }
}

/** The API server wants the announcing condition before, or together with, the final one. */
function ended(
  { job, now }: Situation,
  announced: string,
  final: string,
  why: { reason: string; message: string },
): readonly CoreCondition[] {
  const first = withCondition(job.status?.conditions, { type: announced, status: 'True', ...why }, now)
  return withCondition(first, { type: final, status: 'True', ...why }, now)
}

function suspendJob(situation: Situation): Plan {
  const { job, now, active } = situation
  const suspended = { type: 'Suspended', status: 'True', reason: 'JobSuspended', message: 'Job suspended' }
  const { startTime: _, ...counts } = countsOf(situation)
  return {
    actions: active.flatMap(stopPod),
    notes: [],
    status: { ...counts, active: 0, ready: 0, conditions: withCondition(job.status?.conditions, suspended, now) },
  }
}

function runJob(situation: Situation): Plan {
  const { job, active, now } = situation
  const wanted = wantedActive(situation)
  const surplus = active.slice(wanted)
  const free = wanted - occupants(situation).length
  const waitMs = free > 0 ? retryInMs(situation) : 0
  const missing = waitMs > 0 ? 0 : Math.min(CREATE_BURST, Math.max(0, free))
  const resumed = conditionOf(job.status?.conditions, 'Suspended')?.status === 'True'
  const conditions = resumed
    ? withCondition(
        job.status?.conditions,
        { type: 'Suspended', status: 'False', reason: 'JobResumed', message: 'Job resumed' },
        now,
      )
    : (job.status?.conditions ?? [])
  const waits = [waitMs > 0 ? waitMs : undefined, deadlineInMs(job, now)].filter((wait) => wait !== undefined)
  const status = { ...countsOf(situation), conditions }
  return {
    actions: [...surplus.flatMap(stopPod), ...createPods(situation, missing)],
    notes: createdNotes(missing),
    status,
    statusIfRefused: () => status,
    requeueAfterMs: waits.length === 0 ? undefined : Math.min(...waits),
  }
}

const occupants = ({ job, pods }: Situation): Pod[] =>
  pods.filter((pod) => isActive(pod) || (holdsItsPlace(job, pod) && !isFinished(pod)))

function wantedActive({ job, active, succeeded }: Situation): number {
  const { parallelism = 1, completions } = job.spec
  // A queue of work: when one worker has found its end, no new ones are started.
  if (completions === undefined) return succeeded > 0 ? active.length : parallelism
  return Math.min(parallelism, completions - succeeded)
}

/** 10 s after the first failure, doubling up to 6 min. */
function retryInMs({ pods, failed, now }: Situation): number {
  if (failed === 0) return 0
  const ends = pods.filter(({ status }) => status?.phase === 'Failed').map(endOf)
  const last = Math.max(0, ...ends)
  const wait = backoffMs(failed, { baseMs: FIRST_WAIT_MS, maxMs: LONGEST_WAIT_MS })
  return Math.max(0, last + wait - now)
}

function endOf({ status, metadata }: Pod): number {
  const finished = (status?.containerStatuses ?? []).map(({ state }) => state?.terminated?.finishedAt)
  const times = [...finished, metadata.creationTimestamp].map((time) => parseTimestamp(time) ?? 0)
  return Math.max(...times)
}

function countsOf({ job, pods, active, succeeded, failed, uncounted, now }: Situation): Record<string, unknown> {
  return {
    ...job.status,
    active: active.length,
    ready: active.filter(isReady).length,
    succeeded: isIndexed(job) ? succeeded : succeeded - uncounted.succeeded.length,
    failed: failed - uncounted.failed.length,
    completedIndexes: (isIndexed(job) && formatRanges(completedRanges(job, pods))) || undefined,
    startTime: job.status?.startTime ?? formatTimestamp(now),
    uncountedTerminatedPods: Object.fromEntries(Object.entries(uncounted).filter(([, uids]) => uids.length > 0)),
  }
}

function createPods(situation: Situation, count: number): Action[] {
  const { job, pods } = situation
  const { name, namespace } = job.metadata
  const plain = { template: job.spec.template, owner: ownerReferenceTo(JOBS, job), namespace, generateName: `${name}-` }
  const indexed = (index: number) => {
    const labels = { [COMPLETION_INDEX]: String(index) }
    return { ...plain, generateName: `${name}-${index}-`, labels, annotations: labels, spec: indexedSpec(job, index) }
  }
  const inputs = isIndexed(job)
    ? openIndexes(completedRanges(job, pods), occupants(situation), count).map(indexed)
    : Array.from({ length: count }, () => plain)
  return inputs.map(podFromTemplate).map(({ metadata, spec }) => {
    const object = { metadata: { ...metadata, finalizers: [TRACKING_FINALIZER] }, spec }
    return { kind: 'Create', type: PODS, object }
  })
}

/** A pod that its own Job stops has not failed. */
function stopPod(object: Pod): Action[] {
  return [...untrack(object), { kind: 'Delete', type: PODS, object }]
}

function createdNotes(count: number): Note[] {
  if (count === 0) return []
  return [{ type: 'Normal', reason: 'SuccessfulCreate', message: `Created ${count} ${count === 1 ? 'pod' : 'pods'}` }]
}
