/**
 * What waits, and why. A holdup ends when its object goes on. It outlasts the deletion of the object, because test tools delete a
 * release whose pods they have not waited for, unless its workload was changed or has started another pod since.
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

/** While a chart is applied, a correct pod may wait a moment for its claim or its Secret. */
const PATIENCE_MS = 3_000
/** What is deleted sooner may have been about to start: the kubelet checks a pod twice in this time. */
const MIN_PROOF_MS = 1_000

interface Holdup {
  readonly about: KubeObject
  /** The topmost controller of `about`, or itself. */
  readonly workload: KubeObject
  readonly finding: Finding
  readonly since: number
  deletedAt?: number
}

export class Holdups {
  readonly #deps: ManagerDeps
  /** By the UID of what is held up. */
  readonly #all = new LRUCache<string, Holdup>({ max: MAX_FINDINGS })
  /** When each workload last started a pod, by its UID. */
  readonly #startedAt = new LRUCache<string, number>({ max: MAX_FINDINGS })

  constructor(deps: ManagerDeps) {
    this.#deps = deps
    const { pods, replicaSets, replicationControllers, statefulSets, daemonSets, jobs } = deps.caches
    for (const cache of [pods, replicaSets, replicationControllers, statefulSets, daemonSets, jobs])
      cache.on((change) => this.#follow(change))
  }

  add(about: KubeObject, workload: KubeObject, finding: Finding): void {
    // While a release is uninstalled, its remaining pods lose what they name.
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

  /** The objects that are held up now. */
  objects(): KubeObject[] {
    return [...this.#all.values()].map(({ about }) => about).filter((about) => this.#isHeld(about))
  }

  /** Oldest first, and each finding once. */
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

  /** A refusal may arrive after the change that has mended its workload, and then carries the new generation. */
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
    // No Event marks the start of an init container.
    if (stageOf(then).kind === 'init') return stageKey(then) === stageKey(now)
    return !isReady(now) && now.status?.phase !== 'Succeeded'
  }
}

/** A claim may wait for good without harm, and a pod that crashes was scripted to. */
function stopsPod(about: KubeObject & { spec?: { template?: KubeObject } }, { reason }: Finding): boolean {
  const isStopped = about.kind === 'Pod' ? (about as Pod).status?.phase !== 'Running' : reason === 'FailedCreate'
  return isStopped && !isSet({ ...about, ...about.spec?.template }, POD_ANNOTATIONS.neverReady)
}
