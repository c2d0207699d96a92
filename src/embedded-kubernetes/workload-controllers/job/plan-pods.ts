/** Decides which pods a Job creates and deletes while its outcome is still open. */
import { JOBS, type Job } from '../../../api/builtin/batch.ts'
import { type Container, PODS, type Pod } from '../../../api/builtin/pod.ts'
import { earliest } from '../../../base/earliest.ts'
import type { Action, Plan } from '../engine/plan.ts'
import { CREATE_BURST } from '../engine/pod-limit.ts'
import { isActive, ownerReferenceTo, podFromTemplate } from '../objects/pods.ts'
import { byDisposability } from '../replica-set/disposability.ts'
import { failureAnnotations, holdsItsPlace, retryIndexInMs, retryInMs } from './failures.ts'
import { COMPLETION_INDEX, formatRanges, indexOf, isIndexed, isInRange, openIndexes, rangesOf } from './indexes.ts'
import type { Progress } from './progress.ts'
import { TRACKING_FINALIZER, untrack } from './tracking.ts'

type Steps = Pick<Plan<'Pod'>, 'actions' | 'requeueAfterMs'>

/**
 * Returns the actions that delete a pod which its Job does not need. The tracking finalizer is removed first, so that
 * the pod does not count as failed.
 */
export const stopPod = (object: Pod): Action<'Pod'>[] => [...untrack(object), { kind: 'Delete', type: PODS, object }]

export function planPods(progress: Progress): Steps {
  const { job, pods, now } = progress
  const wanted = wantedActive(progress)
  const surplus = surplusOf(progress, wanted)
  const occupants = pods.filter((pod) => isActive(pod) || holdsItsPlace(job, pod))
  const free = Math.min(CREATE_BURST, wanted - occupants.length)
  if (surplus.length > 0 || free <= 0) return { actions: surplus.flatMap(stopPod) }
  const waitMs = job.spec.backoffLimitPerIndex === undefined ? retryInMs(pods, now) : 0
  if (waitMs > 0) return { actions: [], requeueAfterMs: waitMs }
  return isIndexed(job) ? startIndexes(progress, occupants, free) : { actions: Array(free).fill(createPod(job)) }
}

function wantedActive({ job, active, succeeded }: Progress): number {
  const { parallelism = 1, completions, suspend } = job.spec
  if (suspend) return 0
  // A Job without `completions` is a work queue, which starts no new pods once one has succeeded.
  if (completions === undefined) return succeeded > 0 ? active.length : parallelism
  return Math.min(parallelism, completions - succeeded)
}

/**
 * Returns the active pods to delete. Up to `wanted` pods are kept, at most one for each index, and those that have
 * progressed furthest are preferred.
 */
function surplusOf({ job, active }: Progress, wanted: number): Pod[] {
  const ranked = active
    .filter((pod) => isInRange(job, pod))
    .sort(byDisposability([]))
    .reverse()
  const rivals = Map.groupBy(ranked, (pod) => (isIndexed(job) ? indexOf(pod) : pod))
  const staying = new Set([...rivals.values()].slice(0, wanted).map(([best]) => best))
  return active.filter((pod) => !staying.has(pod))
}

function startIndexes(progress: Progress, occupants: readonly Pod[], count: number): Steps {
  const { job, completedIndexes, failedIndexes, toReplace, now } = progress
  const open = openIndexes(job, rangesOf(job, formatRanges([...completedIndexes, ...failedIndexes]), occupants), count)
  const waitOf = (index: number): number => retryIndexInMs(toReplace.get(index), now)
  return {
    actions: open
      .filter((index) => waitOf(index) === 0)
      .map((index) => createPod(job, indexedParts(job, index, toReplace.get(index)))),
    requeueAfterMs: earliest(...open.map(waitOf).filter((wait) => wait > 0)),
  }
}

function createPod(job: Job, parts?: ReturnType<typeof indexedParts>): Action<'Pod'> {
  const { name, namespace } = job.metadata
  const owner = ownerReferenceTo(JOBS, job)
  const pod = podFromTemplate({ template: job.spec.template, owner, namespace, generateName: `${name}-`, ...parts })
  const finalizers = [...new Set(pod.metadata.finalizers).add(TRACKING_FINALIZER)]
  return { kind: 'Create', type: PODS, object: { ...pod, metadata: { ...pod.metadata, finalizers } } }
}

const INDEX_VARIABLE = {
  name: 'JOB_COMPLETION_INDEX',
  valueFrom: { fieldRef: { fieldPath: `metadata.labels['${COMPLETION_INDEX}']` } },
}

/** Returns the name, labels, annotations and spec fields that tell a pod of an Indexed Job its index. */
function indexedParts(job: Job, index: number, replaced: Pod | undefined) {
  const { containers, initContainers } = job.spec.template.spec
  const told = ({ env = [], ...container }: Container): Container => ({
    ...container,
    env: env.some(({ name }) => name === INDEX_VARIABLE.name) ? env : [...env, INDEX_VARIABLE],
  })
  const hostname = `${job.metadata.name}-${index}`
  const labels = { [COMPLETION_INDEX]: String(index) }
  return {
    generateName: `${hostname}-`,
    labels,
    annotations: { ...labels, ...failureAnnotations(job, replaced) },
    spec: {
      hostname,
      containers: containers.map(told),
      ...(initContainers && { initContainers: initContainers.map(told) }),
    },
  }
}
