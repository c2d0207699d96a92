/** Keeps reading one cluster of a round, so that a cluster which does not answer delays no other. */

import { formatTimestamp } from '../../api/timestamp.ts'
import { errorMessage } from '../../base/error-message.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import { type MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import { withDecisions } from '../../core/maintain/receipts/history.ts'
import { describeIntervention } from '../../core/maintain/record/interventions.ts'
import { changeOf, type RunRecord } from '../../core/maintain/record/record.ts'
import { MAX_OUTAGE_MS } from '../../core/maintain/record/run-life.ts'
import { type Decisions, entriesOf, mergeDecisions } from '../../core/maintain/rounds/decisions.ts'
import type { Trouble } from '../../core/maintain/rounds/judge-cluster.ts'
import type { ClusterState } from '../../core/maintain/rounds/plan-round.ts'
import { failureOfRun } from '../../core/maintain/rounds/round-mark.ts'
import { sameStatus } from '../../core/status-equality.ts'
import { isLoginError, whileWaitingAfter } from '../../kube/client/connection.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { Caller, RunCluster } from '../caller.ts'
import { updateHistory } from '../history-store.ts'
import { clusterId, fallbackId } from '../publish.ts'
import { GRANT_RIGHTS } from '../require-rights.ts'
import { observePresence } from '../run-lock.ts'
import { readRun, recordOfChange } from '../run-store.ts'
import { readStored, type Stored, updateStored } from './mark-store.ts'
import { MAX_ANSWER_MS, WatchedObjects } from './watched-objects.ts'

export const TICK_MS = 5_000

/** What a cluster holds about one change. */
export interface Reading extends Stored {
  readonly freeze: string | undefined
  /** The process that is at work there, and whether it works on another change. */
  readonly live: string | undefined
  readonly isBusyOtherwise: boolean
  /** Whether the cluster has the record of any run. */
  readonly hasRun: boolean
  /** The change's unfinished run, without the entries that finished nodes keep, and why it has stopped. */
  readonly record: RunRecord | undefined
  readonly failure: string | undefined
}

async function readCluster(cluster: RunCluster, request: MaintainRequest, signal: AbortSignal): Promise<Reading> {
  const { client, clock } = cluster
  const { live, requests } = await observePresence(client, { clock, signal })
  const run = await readRun(client, [])
  // The mark is read last, because a run writes it before it gives up its lock and its record.
  const { mark, decisions } = await readStored(cluster, changeOf(request.options))
  const record = recordOfChange(run, changeOf(request.options))
  const freeze = requests.freezes.map((one) => `frozen ${describeIntervention(one)}`).join('; ') || undefined
  const isStopped = record?.options.round === mark?.number && !mark?.ended && (!mark?.isFinished || live !== undefined)
  return {
    mark,
    decisions,
    freeze,
    live,
    isBusyOtherwise: live !== undefined && (record === undefined || record !== run?.record),
    hasRun: run !== undefined,
    record,
    failure: record && isStopped ? failureOfRun(record) : undefined,
  }
}

export class ClusterWatch {
  readonly context: string
  readonly cluster: RunCluster
  readonly caller: Caller
  readonly objects: WatchedObjects
  /** What tells this cluster from all others. It is undefined until the cluster has answered. */
  id: string | undefined
  reading: Reading | undefined
  /** Whether the last request has failed for lack of a valid login. */
  isLoggedOut = false
  #denial: unknown
  readonly #request: MaintainRequest
  readonly #reads = createKeyedQueue()
  /** When the first request began that has had no answer since, and the last error. */
  #askedAt: number | undefined
  #error: string | undefined = 'it has not answered yet'

  constructor(context: string, { cluster, caller }: { cluster: RunCluster; caller: Caller }, request: MaintainRequest) {
    this.context = context
    this.cluster = cluster
    this.caller = caller
    this.objects = new WatchedObjects(cluster, caller.cancel)
    this.#request = request
  }

  get state(): Pick<ClusterState, 'context' | 'id' | 'now' | 'silence' | 'mark' | 'freeze'> {
    const now = this.cluster.clock.now()
    const { mark, freeze } = this.reading ?? {}
    return { context: this.context, id: this.id, now, silence: this.#silence(now), mark, freeze }
  }

  /** Set if the cluster denies the user a right, which no wait mends. */
  get denial(): RunError | undefined {
    const error = [this.#denial, this.objects.error].find((one) => isKubeError(one, 'Forbidden'))
    if (error === undefined) return undefined
    const advice = { why: errorMessage(error), fix: GRANT_RIGHTS }
    return new RunError('Denied', `cannot use the cluster of context ${this.context}`, advice)
  }

  /** Reads the cluster's mark, lock and record. It never rejects for a failed request, which makes the cluster silent instead. */
  async refresh(): Promise<void> {
    await this.#attempt(async () => {
      this.reading = await readCluster(this.cluster, this.#request, this.caller.cancel)
      this.id ??= (await clusterId(this.cluster)) ?? fallbackId(this.#request, this.cluster)
    })
  }

  /** Changes what the cluster stores, and the reading with it. Returns false if a request has failed. */
  update(next: (stored: Stored) => Partial<Stored> | undefined): Promise<boolean> {
    return this.#attempt(async () => {
      const stored = await updateStored(this.cluster, changeOf(this.#request.options), next)
      this.reading &&= { ...this.reading, ...stored }
    })
  }

  /** Adds the rejections and approvals that the cluster lacks, and notes them in its history. Returns false if a request has failed. */
  async keep(decisions: Decisions): Promise<boolean> {
    const known = this.reading?.decisions
    if (known && sameStatus(known, mergeDecisions([known, decisions]))) return true
    const isKept = await this.update(({ decisions: own }) => ({ decisions: mergeDecisions([own, decisions]) }))
    if (isKept) await this.#note(decisions)
    return isKept
  }

  /** The history only tells people, so a round goes on without it. */
  async #note(decisions: Decisions): Promise<void> {
    const { client, clock } = this.cluster
    const entries = entriesOf(changeOf(this.#request.options), decisions, formatTimestamp(clock.now()))
    await updateHistory(client, (history) => withDecisions(history, entries, clock.now())).catch((error: unknown) => {
      if (!isKubeError(error) && !(error instanceof RunError)) throw error
      this.caller.say('Warning', `warning: the history lacks a rejection or an approval: ${error.message}`)
    })
  }

  #silence(now: number): Trouble | undefined {
    const silentMs = now - (this.#askedAt ?? now)
    const message = this.#error ?? (silentMs > MAX_ANSWER_MS ? 'a request is taking too long' : undefined)
    if (message !== undefined) return { message, hasLasted: silentMs > MAX_OUTAGE_MS }
    return this.objects.silence
  }

  /** The requests go one at a time, so that an older answer never replaces a newer one. */
  #attempt(act: () => Promise<void>): Promise<boolean> {
    return this.#reads.run('', async () => {
      try {
        this.#askedAt ??= this.cluster.clock.now()
        await act()
        this.#askedAt = undefined
        this.#error = undefined
        this.isLoggedOut = false
        return true
      } catch (error) {
        if (!this.caller.cancel.aborted) this.#noteFailure(error)
        return false
      }
    })
  }

  #noteFailure(error: unknown): void {
    if (!isKubeError(error)) throw error
    this.isLoggedOut = isLoginError(error)
    this.#error = errorMessage(error) + whileWaitingAfter(error)
    if (isKubeError(error, 'Forbidden')) this.#denial = error
  }
}
