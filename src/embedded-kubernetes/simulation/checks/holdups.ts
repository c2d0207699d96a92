/**
 * Tracks holdups: the pods, workloads and claims that are blocked, and why. A holdup ends when its object makes
 * progress. It is kept after the object is deleted, because test tools uninstall a Helm release without waiting for its
 * pods. It is dropped, however, if its workload has been changed or has started another pod since.
 */
import { LRUCache } from 'lru-cache'
import type { Pod } from '../../../api/builtin/pod.ts'
import type { PersistentVolumeClaim } from '../../../api/builtin/storage.ts'
import { isDeleting, type KubeObject } from '../../../api/resource.ts'
import type { Finding, Waiting } from '../../../api/simulation-report.ts'
import { MAX_FINDINGS } from '../../../api/simulation-report.ts'
import type { Change } from '../../../kube/cache/informer.ts'
import { cacheOf } from '../../workload-controllers/engine/caches.ts'
import type { ManagerDeps } from '../../workload-controllers/engine/deps.ts'
import { controllerRef, isReady } from '../../workload-controllers/objects/pods.ts'
import { isSet, POD_ANNOTATIONS } from '../annotations.ts'
import { stageKey, stageOf } from '../kubelet/container-stage.ts'
import { lineageOf } from './lineage.ts'

/**
 * How long an object must be blocked before it is reported. While a chart is installed, a correct pod may briefly wait
 * for its claim or Secret.
 */
const PATIENCE_MS = 3_000
/**
 * How long a pod must have been blocked before its workload was deleted to count as unable to start. A pod that was
 * deleted sooner may have been about to start.
 */
const MIN_PROOF_MS = 1_000

interface Holdup {
  readonly about: KubeObject
  /** The topmost controller of the blocked object, such as a pod's Deployment, or the object itself if it has no controller. */
  readonly workload: KubeObject
  readonly finding: Finding
  readonly since: number
  deletedAt?: number
}

export class Holdups {
  readonly #deps: ManagerDeps
  /** The holdups, by the UID of the blocked object. */
  readonly #all = new LRUCache<string, Holdup>({ max: MAX_FINDINGS })
  /** The time at which each workload last started a pod, by the workload's UID. */
  readonly #startedAt = new LRUCache<string, number>({ max: MAX_FINDINGS })

  constructor(deps: ManagerDeps) {
    this.#deps = deps
    const { pods, replicaSets, replicationControllers, statefulSets, daemonSets, jobs } = deps.caches
    for (const cache of [pods, replicaSets, replicationControllers, statefulSets, daemonSets, jobs])
      cache.on((change) => this.#follow(change))
  }

  add(about: KubeObject, workload: KubeObject, finding: Finding): void {
    // Ignore an object whose workload is being deleted or is already gone. While a Helm release is uninstalled, its
    // remaining pods lose the objects that they refer to.
    const owner = controllerRef(workload)
    if (isDeleting(workload) || (owner !== undefined && cacheOf(this.#deps.caches, owner.kind) !== undefined)) return
    const { uid } = about.metadata
    if (this.#isScaledToZero(about)) this.#all.delete(uid)
    else this.#all.set(uid, { about, workload, finding, since: this.#all.get(uid)?.since ?? this.#deps.clock.now() })
  }

  scheduled(pod: KubeObject): void {
    this.#all.delete(pod.metadata.uid)
  }

  started(pod: KubeObject, workload: KubeObject): void {
    this.#all.delete(pod.metadata.uid)
    this.#startedAt.set(workload.metadata.uid, this.#deps.clock.now())
  }

  /** Returns the objects that are blocked now. */
  objects(): KubeObject[] {
    return [...this.#all.values()].map(({ about }) => about).filter((about) => this.#isHeld(about))
  }

  /**
   * Returns the findings about blocked objects, oldest first and without duplicates. With `isFinal`, it includes
   * objects that have only just become blocked, and those that were deleted while blocked.
   */
  list(isFinal: boolean, remedyFor: (about: KubeObject) => Partial<Finding>): Waiting[] {
    const now = this.#deps.clock.now()
    const isDue = ({ about, workload, since, deletedAt }: Holdup): boolean => {
      if (deletedAt !== undefined) return isFinal && (this.#startedAt.get(workload.metadata.uid) ?? 0) <= since
      return (isFinal || now - since >= PATIENCE_MS) && this.#isHeld(about)
    }
    const all = [...this.#all.values()]
      .reverse()
      .filter(isDue)
      .map((holdup) => ({ ...this.#judge(holdup), ...remedyFor(holdup.about) }))
    const groups = Map.groupBy(all, ({ subject, reason, message }) => `${subject} ${reason} ${message}`)
    return [...groups.values()].flatMap((same) => same.find(({ cannotStart }) => cannotStart) ?? same.slice(0, 1))
  }

  #judge({ about, workload, finding, since, deletedAt = Number.POSITIVE_INFINITY }: Holdup): Waiting {
    const isDeleted = this.#current(workload) === undefined
    const isProven = !isDeleted || deletedAt - since >= MIN_PROOF_MS
    return { ...finding, isDeleted, cannotStart: isProven && stopsPod(about, finding) }
  }

  #follow({ type, object }: Change<KubeObject>): void {
    if (type === 'ADDED' && object.kind === 'Pod') this.#all.delete(controllerRef(object)?.uid ?? '')
    const holdup = this.#all.peek(object.metadata.uid)
    if (holdup === undefined) return
    if (type === 'DELETED' || isDeleting(object)) holdup.deletedAt ??= this.#deps.clock.now()
    else if (object.kind === 'Pod') return
    if (this.#hasChanged(holdup.workload) || this.#isScaledToZero(object)) this.#all.delete(object.metadata.uid)
  }

  #hasChanged(workload: KubeObject): boolean {
    return (this.#current(workload)?.metadata.generation ?? 0) > (workload.metadata.generation ?? 0)
  }

  /**
   * Reports whether the object or one of its controllers has zero replicas, like a ReplicaSet that a fixed Deployment
   * has replaced. Comparing generations is not enough, because a warning that arrives after the fix already carries the
   * workload's new generation.
   */
  #isScaledToZero(about: KubeObject): boolean {
    const lineage: (KubeObject & { spec?: { replicas?: number } })[] = lineageOf(
      this.#current(about) ?? about,
      this.#deps.caches,
    )
    return lineage.some(({ spec }) => spec?.replicas === 0)
  }

  #current({ kind = '', metadata }: KubeObject): KubeObject | undefined {
    const current = cacheOf(this.#deps.caches, kind)?.get(metadata.namespace, metadata.name)
    return current?.metadata.uid !== metadata.uid || isDeleting(current) ? undefined : current
  }

  #isHeld(about: KubeObject): boolean {
    const current = this.#current(about)
    if (current === undefined) return false
    if (about.kind === 'PersistentVolumeClaim') return (current as PersistentVolumeClaim).status?.phase !== 'Bound'
    if (about.kind !== 'Pod') return true
    const then = about as Pod
    const now = current as Pod
    // No Event is recorded when an init container starts, so progress is detected by comparing the pod's stages.
    if (stageOf(then).kind === 'init') return stageKey(then) === stageKey(now)
    return !isReady(now) && now.status?.phase !== 'Succeeded'
  }
}

/**
 * Reports whether the finding keeps a pod from starting. A Pending claim does not count, because it may be that no pod
 * needs it. Neither does a pod that is already Running, or one that has the annotation `never-ready`.
 */
function stopsPod(about: KubeObject & { spec?: { template?: KubeObject } }, { reason }: Finding): boolean {
  const isStopped = about.kind === 'Pod' ? (about as Pod).status?.phase !== 'Running' : reason === 'FailedCreate'
  return isStopped && !isSet({ ...about, ...about.spec?.template }, POD_ANNOTATIONS.neverReady)
}
