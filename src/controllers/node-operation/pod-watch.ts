/**
 * Follows the pods of a cluster for one operation. A reconcile sees only states, so it would miss a short gap or a preempted pod, and
 * get the times wrong. The record is stored in the operation's status, from which the next leader continues it.
 */

import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { isDeleting } from '../../api/resource.ts'
import { MAX_RECORDED } from '../../api/v1alpha1/availability-status.ts'
import type { OperationLock } from '../../api/v1alpha1/managed-cluster-status.ts'
import type { GapRecord } from '../../api/v1alpha1/operation-result.ts'
import { isPreempted } from '../../core/drain/pod.ts'
import { recordFromTotals } from '../../core/nodes/availability/records/gap-totals.ts'
import { isEndpoint, unreadableWorkloads } from '../../core/nodes/availability/workloads.ts'
import type { PodEvent } from '../../core/nodes/gaps/lost-nodes.ts'
import { recordGaps } from '../../core/nodes/gaps/record-gaps.ts'
import type { NodesObserved } from '../../core/nodes/model.ts'
import { WITHOUT_NODES } from '../../core/nodes/run/release.ts'
import { lockOf } from '../../core/nodes/state/held-cluster.ts'
import { hasEnded } from '../../core/nodes/state/operation.ts'
import { momentOf, type RunFacts, runFacts } from '../../core/nodes/state/run-facts.ts'
import { sameStatus } from '../../core/status-equality.ts'
import type { Change, Informer } from '../../kube/cache/informer.ts'
import type { Clock } from '../../kube/clock.ts'
import { podsToPlanWith } from '../cluster/session-caches.ts'
import type { ClusterSession } from '../cluster/sessions.ts'

/** Events pile up only while reconciles fail. Beyond this many, that time counts as unwatched. */
const MAX_EVENTS = 100_000

/** Kubernetes gives a preempted pod a grace period, so its preemptor is nominated or bound within this time. */
const PREEMPTION_MS = 60_000

/** Kobe notices the loss of a node within this time, and then needs the events since the loss. */
const HISTORY_MS = 180_000

export class PodWatch {
  readonly #clock: Clock
  #source: { readonly pods: Informer<TrimmedPod>; readonly stop: () => void } | undefined
  /** Since the last update of the record. Undefined if some are missing. */
  #events: PodEvent[] | undefined
  #history: PodEvent[] = []
  /** When the watch last delivered before it lapsed. The record has taken that silence for a quiet cluster. */
  #unwatchedSince: number | undefined
  #preempted: { readonly at: number; readonly pod: TrimmedPod }[] = []
  #record: GapRecord | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  stop(): void {
    this.#source?.stop()
    this.#source = undefined
    this.#events = undefined
  }

  /** Takes the names of what the plan expects to have a gap. */
  expect(forecast: readonly string[] | undefined): void {
    if (forecast && this.#record) this.#record = { forecast: forecast.slice(0, MAX_RECORDED), ...this.#record }
  }

  /** Returns what to add to the observation. */
  observe(
    observed: NodesObserved,
    session: ClusterSession | undefined,
  ): Pick<NodesObserved, 'gaps' | 'preempted' | 'scheduling'> {
    const { operation, cluster } = observed
    const lock = lockOf(cluster)
    const now = this.#clock.now()
    if (hasEnded(operation) || WITHOUT_NODES.has(operation.spec.type)) return {}
    // The caches of a cluster that does not fit in memory must not be kept alive.
    if (observed.tooLarge !== undefined) this.stop()
    this.#follow(session)
    if (lock?.uid !== operation.metadata.uid) {
      this.#events = session && []
      this.#unwatchedSince = undefined
      return {}
    }
    this.#record ??= operation.status?.gaps ?? recordFromTotals(lock)
    if (!session?.isCurrent() || observed.scheduling === undefined) return { gaps: this.#record }
    // IMPORTANT: the pods and the events must be of the same instant, and the observation has awaited other reads since it listed pods.
    const scheduling = { ...observed.scheduling, pods: podsToPlanWith(session.pods) }
    this.#update(runFacts({ ...observed, scheduling }, lock, now), this.#record)
    this.#preempted = this.#preempted.filter(({ at }) => now - at < PREEMPTION_MS)
    return { scheduling, gaps: this.#record, preempted: this.#preempted.map(({ pod }) => pod) }
  }

  #update(facts: RunFacts, record: GapRecord): void {
    if (unreadableWorkloads(facts) !== undefined) return
    const since = Math.max(this.#unwatchedSince ?? facts.now, momentOf(facts.lock.startedAt, 0))
    const watchedUntil = new Date(Math.min(since, momentOf(record.watchedUntil, since))).toISOString()
    this.#unwatchedSince = undefined
    this.#history = [...this.#history, ...(this.#events ?? [])]
      .filter(({ at }) => facts.now - at < HISTORY_MS)
      .slice(-MAX_EVENTS)
    this.#record = recordGaps(
      facts,
      { ...record, watchedUntil },
      this.#events ?? (hasBegun(facts.lock) ? undefined : []),
      this.#history,
    )
    this.#events = []
  }

  /** A session that is out of sync stays followed, because it may yet report a lapse. */
  #follow(session: ClusterSession | undefined): void {
    if (session === undefined) this.#events = undefined
    if (session === undefined || session.pods === this.#source?.pods) return
    this.stop()
    const stopEvents = session.pods.on((change) => this.#see(change))
    const stopLapses = session.onLapse((type, heardAt) => {
      if (type.plural !== PODS.plural) return
      this.#events = undefined
      this.#unwatchedSince ??= heardAt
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
    if (before ?? after) this.#events?.push({ at, before, after, isDone: hasStoppedItself({ type, object }) })
    if ((this.#events?.length ?? 0) > MAX_EVENTS) this.#events = undefined
  }
}

/** An operation may claim its cluster before the caches have synced. Its record starts when they have, which is before its first batch. */
const hasBegun = ({ batch, batches }: OperationLock): boolean => (batch ?? batches) !== undefined

const hasStoppedItself = ({ type, object }: Change<TrimmedPod>): boolean =>
  type !== 'DELETED' && !isDeleting(object) && (object.spec?.restartPolicy ?? 'Always') !== 'Always'
