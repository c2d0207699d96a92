/**
 * Waits until the controllers have acted on every write. They have once all of this holds, in this order:
 *
 *   whatever is held up has been tried again, and no controller has work left
 *   no pod is between two stages
 *   the server has no object that the caches lacked before the first step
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

/** Returns false if the time has run out. */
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
  // The kubelet may hold a pod because of an answer that it got before the last write.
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

/** Returns a check of whether the server still has what the cache has now. */
function markCache({ client }: World, cache: Informer<KubeObject>): () => Promise<boolean> {
  const version = cache.lastResourceVersion()
  const count = cache.list().length
  return async () => {
    const { items } = await client.list(cache.type)
    return items.length === count && !items.some(({ metadata }) => isNewer(metadata.resourceVersion, version))
  }
}

/** A pod that is scripted to be slow may take any time, so nothing waits for it. */
function hasMovingPod({ caches, held, checks }: World): boolean {
  const waiting = new Set(held().map(({ metadata }) => metadata.uid))
  return caches.pods.list().some((pod) => {
    if (waiting.has(pod.metadata.uid) || pod.status?.startTime === undefined || isFinished(pod)) return false
    if (pod.status.phase === 'Pending') return !hasAny(pod, [POD_ANNOTATIONS.startDelay, POD_ANNOTATIONS.noImage])
    // What follows, such as the next pod of a rollout, can fail the job of a strict cluster.
    return checks?.strict === true && !staysAsItIs(pod) && !hasAny(pod, SCRIPTS)
  })
}

const SCRIPTS = Object.values(POD_ANNOTATIONS).filter((name) => name !== POD_ANNOTATIONS.assumePresent)

const hasAny = (pod: Pod, names: readonly string[]): boolean => names.some((name) => annotationOf(pod, name))

const staysAsItIs = (pod: Pod): boolean =>
  !isDeleting(pod) &&
  (pod.spec.restartPolicy ?? 'Always') === 'Always' &&
  pod.status?.containerStatuses?.[0]?.ready === true
