/**
 * Follows pod events during one operation to record gaps: times in which a workload or Service had no Ready pod. A
 * reconcile sees only current state, so it would miss a short gap or a preempted pod, and get the times wrong. The
 * record is stored in the operation's status, from which the next leader continues it.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { isDeleting } from '../../api/resource.ts'
import { MAX_RECORDED } from '../../api/v1alpha1/availability-status.ts'
import type { GapRecord, RecordedGap } from '../../api/v1alpha1/operation-result.ts'
import { isPreempted } from '../../core/drain/pod.ts'
import { isEndpoint, unreadableWorkloads } from '../../core/nodes/availability/workloads.ts'
import type { PodEvent } from '../../core/nodes/gaps/lost-nodes.ts'
import { recordGaps } from '../../core/nodes/gaps/record-gaps.ts'
import type { NodesObserved } from '../../core/nodes/model.ts'
import { WITHOUT_NODES } from '../../core/nodes/run/release.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { type RunFacts, runFacts } from '../../core/nodes/state/run-facts.ts'
import { sameStatus } from '../../core/status-equality.ts'
import type { Change, Informer } from '../../kube/cache/informer.ts'
import type { Clock } from '../../kube/clock.ts'
import { recordFromTotals } from '../../migrations/format-5-gap-totals.ts'
import { podsToPlanWith } from '../cluster/session-caches.ts'
import type { ClusterSession } from '../cluster/sessions.ts'

/**
 * The maximum number of buffered pod events, which pile up while no reconcile consumes them. Beyond it, the events are
 * dropped and that period is recorded as unwatched.
 */
const MAX_EVENTS = 100_000

/**
 * How long a preempted pod is remembered. Kubernetes gives it a grace period, so the pod that preempted it is nominated
 * or bound within this time.
 */
const PREEMPTION_MS = 60_000

/** How long pod events are kept. Kobe notices the loss of a node within this time, and then needs the events since the loss. */
const HISTORY_MS = 180_000

export class PodWatch {
  readonly #clock: Clock
  #source: { readonly pods: Informer<TrimmedPod>; readonly stop: () => void } | undefined
  /** The pod events since the gap record was last updated. Undefined if some events were missed. */
  #events: PodEvent[] | undefined
  #history: PodEvent[] = []
  #preempted: { readonly at: number; readonly pod: TrimmedPod }[] = []
  #record: GapRecord | undefined
  /** Whether an earlier process has begun the record. */
  #isInherited = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  stop(): void {
    this.#source?.stop()
    this.#source = undefined
    this.#events = undefined
  }

  /** Records the names of the workloads that the preview expects to have no Ready pod for a time. Only the first forecast is kept. */
  expect(forecast: readonly string[] | undefined): void {
    if (forecast && this.#record) this.#record = { forecast: forecast.slice(0, MAX_RECORDED), ...this.#record }
  }

  /** Updates the gap record from the buffered pod events, and returns the fields to add to the operation's observation. */
  observe(
    observed: NodesObserved,
    session: ClusterSession | undefined,
    earlier: readonly RecordedGap[],
  ): Pick<NodesObserved, 'gaps' | 'preempted' | 'scheduling'> {
    const { operation, cluster } = observed
    const lock = lockOf(cluster)
    const now = this.#clock.now()
    if (hasEnded(operation) || WITHOUT_NODES.has(operation.spec.type)) return {}
    // `tooLarge` means that the operator has too little memory to cache this cluster's pods. The watch then stops,
    // because its reference to the cache would keep that memory from being freed.
    if (observed.tooLarge !== undefined) this.stop()
    this.#follow(session)
    if (lock?.uid !== operation.metadata.uid) {
      this.#events = session && []
      return {}
    }
    if (this.#record === undefined) this.#isInherited = operation.status?.gaps !== undefined
    this.#record ??= operation.status?.gaps ?? recordFromTotals(lock)
    if (!session?.isCurrent() || observed.scheduling === undefined) return { gaps: this.#record }
    // IMPORTANT: the pods are taken from the cache again, because they must match the buffered events exactly. The
    // observation has awaited other reads since it listed them.
    const scheduling = { ...observed.scheduling, pods: podsToPlanWith(session.pods) }
    this.#update(runFacts({ ...observed, scheduling }, lock, now), this.#record, session.heardAt(PODS), earlier)
    this.#preempted = this.#preempted.filter(({ at }) => now - at < PREEMPTION_MS)
    return { scheduling, gaps: this.#record, preempted: this.#preempted.map(({ pod }) => pod) }
  }

  #update(facts: RunFacts, record: GapRecord, heardAt: number, earlier: readonly RecordedGap[]): void {
    if (unreadableWorkloads(facts) !== undefined) return
    this.#history = [...this.#history, ...(this.#events ?? [])]
      .filter(({ at }) => facts.now - at < HISTORY_MS)
      .slice(-MAX_EVENTS)
    // An operation may start before the caches have synced, which is no unwatched time unless an earlier process has watched.
    const hasBegun = this.#isInherited || (facts.lock.batch ?? facts.lock.batches) !== undefined
    const events = this.#events ?? (hasBegun ? undefined : [])
    this.#record = recordGaps(facts, record, { events, history: this.#history, heardAt, earlier })
    this.#events = []
  }

  /**
   * Subscribes to the session's pod events. While there is no usable session, the old subscription stays, because it
   * may still report that its watch missed events.
   */
  #follow(session: ClusterSession | undefined): void {
    if (session === undefined) this.#events = undefined
    if (session === undefined || session.pods === this.#source?.pods) return
    this.stop()
    const stopEvents = session.pods.on((change) => this.#see(change))
    const stopLapses = session.onLapse((type) => {
      if (type.plural === PODS.plural) this.#events = undefined
    })
    const stop = (): void => {
      stopEvents()
      stopLapses()
    }
    this.#source = { pods: session.pods, stop }
  }

  #see({ type, object, old }: Change<TrimmedPod>): void {
    const at = this.#clock.now()
    const [before, after] = (type === 'DELETED' ? [old ?? object] : [old, object]).map((pod) =>
      pod && isEndpoint(pod) ? pod : undefined,
    )
    if (before && !after && isPreempted(object)) this.#preempted.push({ at, pod: before })
    if (before && after && sameStatus(before.metadata.labels, after.metadata.labels)) return
    const change = { type, object }
    if (before ?? after)
      this.#events?.push({ at, before, after, isDone: hasStoppedItself(change), isDeleted: isPlainlyDeleted(change) })
    if ((this.#events?.length ?? 0) > MAX_EVENTS) this.#events = undefined
  }
}

const hasStoppedItself = ({ type, object }: Change<TrimmedPod>): boolean =>
  type !== 'DELETED' && !isDeleting(object) && (object.spec?.restartPolicy ?? 'Always') !== 'Always'

const isPlainlyDeleted = ({ type, object }: Change<TrimmedPod>): boolean =>
  (type === 'DELETED' || isDeleting(object)) &&
  !object.status?.conditions?.some((one) => one.type === 'DisruptionTarget')
