/**
 * Waits until the simulation's controllers have acted on every write. That is the case when all of the following are
 * true, checked in this order:
 *
 * 1. Every blocked object has been retried, and no controller has work left.
 * 2. No pod is about to move to its next stage, such as from Pending to Running.
 * 3. The API server has no change that the caches lacked before step 1.
 */
import type { Pod } from '../../api/builtin/pod.ts'
import { isDeleting, type KubeObject } from '../../api/resource.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import { isNewer } from '../../kube/cache/resource-version.ts'
import { objectKey } from '../../kube/object-key.ts'
import type { ManagerDeps } from '../workload-controllers/engine/deps.ts'
import type { ManagedController } from '../workload-controllers/engine/planned-controller.ts'
import { isFinished } from '../workload-controllers/objects/pods.ts'
import { annotationOf, POD_ANNOTATIONS } from './annotations.ts'
import type { Checked } from './checks/obstacle.ts'
import { ANSWER_TTL_MS } from './checks/writers.ts'

const POLL_MS = 25

interface World extends ManagerDeps, Checked {
  readonly controllers: readonly ManagedController[]
  readonly held: () => readonly KubeObject[]
}

/** Waits until the controllers have acted on every write. Returns false if that takes longer than `timeoutMs`. */
export async function catchUp(world: World, timeoutMs: number): Promise<boolean> {
  const { clock, caches, controllers, held, checks } = world
  const startedAt = clock.monotonic()
  const waitUntil = async (isDone: () => boolean): Promise<boolean> => {
    while (clock.monotonic() < startedAt + timeoutMs) {
      if (isDone()) return true
      await clock.after(POLL_MS)
    }
    return false
  }
  const isQuiet = () => controllers.every(({ controller }) => controller.isIdle()) && !hasMovingPod(world)
  // The kubelet may be blocking a pod because of a cached API response from before the last write, so wait until such
  // responses have expired.
  const isFresh = () => !checks?.strict || held().length === 0 || clock.monotonic() >= startedAt + ANSWER_TTL_MS
  const watched = [...new Set(controllers.flatMap(({ needs }) => needs))].filter((one) => one !== caches.nodeLeases)
  while (await waitUntil(() => isQuiet() && isFresh())) {
    const checksOfCaches = watched.map((cache) => markCache(world, cache))
    for (const object of held()) retry(controllers, object)
    if (!(await waitUntil(isQuiet))) break
    if ((await Promise.all(checksOfCaches.map((isCurrent) => isCurrent()))).every(Boolean)) return true
  }
  return false
}

function retry(controllers: World['controllers'], object: KubeObject): void {
  for (const { controller, needs } of controllers)
    if (needs[0]?.type.kind === object.kind) controller.enqueue(objectKey(object))
}

/** Records the current state of the cache. Returns a function that reports whether the API server still has exactly that state. */
function markCache({ client }: World, cache: Informer<KubeObject>): () => Promise<boolean> {
  const version = cache.lastResourceVersion()
  const count = cache.list().length
  return async () => {
    const { items } = await client.list(cache.type)
    return items.length === count && !items.some(({ metadata }) => isNewer(metadata.resourceVersion, version))
  }
}

/**
 * Reports whether any pod is about to move to its next stage. A pod whose annotations delay or block it is ignored,
 * because it may take any amount of time.
 */
function hasMovingPod({ caches, held, checks }: World): boolean {
  const waiting = new Set(held().map(({ metadata }) => metadata.uid))
  return caches.pods.list().some((pod) => {
    if (waiting.has(pod.metadata.uid) || pod.status?.startTime === undefined || isFinished(pod)) return false
    if (pod.status.phase === 'Pending') return !hasAny(pod, [POD_ANNOTATIONS.startDelay, POD_ANNOTATIONS.noImage])
    // A strict cluster also waits for running pods to become Ready or to exit, because what happens next, such as the
    // next pod of a rollout, can still fail the job that uses the cluster.
    return checks?.strict === true && !staysAsItIs(pod) && !hasAny(pod, SCRIPTS)
  })
}

const SCRIPTS = Object.values(POD_ANNOTATIONS).filter((name) => name !== POD_ANNOTATIONS.assumePresent)

const hasAny = (pod: Pod, names: readonly string[]): boolean => names.some((name) => annotationOf(pod, name))

const staysAsItIs = (pod: Pod): boolean =>
  !isDeleting(pod) &&
  (pod.spec.restartPolicy ?? 'Always') === 'Always' &&
  pod.status?.containerStatuses?.[0]?.ready === true
