/** Keeps reading one cluster of a round, so that a cluster which does not answer delays no other. */

import { formatTimestamp } from '../../api/timestamp.ts'
import { errorMessage } from '../../base/error-message.ts'
import { createKeyedQueue } from '../../base/keyed-queue.ts'
import { isOfChange } from '../../core/maintain/going-ahead.ts'
import { type MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import { changeOf } from '../../core/maintain/record.ts'
import { describeRequest } from '../../core/maintain/requests.ts'
import { problemOfChangedNodes } from '../../core/maintain/rounds/changed-nodes.ts'
import type { ClusterState, Trouble } from '../../core/maintain/rounds/plan-round.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { failureOfRun, isFinishedIn, type RoundMark } from '../../core/maintain/rounds/round-mark.ts'
import { MAX_OUTAGE_MS } from '../../core/maintain/run-life.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { Caller, RunCluster } from '../caller.ts'
import { listNodes } from '../node-marks.ts'
import { clusterId } from '../notify.ts'
import { GRANT_RIGHTS } from '../require-rights.ts'
import { RunChecks } from '../run-checks.ts'
import { observePresence } from '../run-lock.ts'
import { readRun } from '../run-store.ts'
import { listPods, readMark, updateMark } from './mark-store.ts'

export const TICK_MS = 5_000
/** How long an answer may take before the cluster counts as silent. */
export const MAX_ANSWER_MS = 30_000
/** How often the nodes and pods of a finished cluster are listed. Its checks run with every tick. */
const LIST_MS = 15_000
const NOTE_WATCH_MS = 60_000
/** How many failures of a check in a row end the round. The first one already holds it. */
const MAX_FAILED_CHECKS = 3

/** What a cluster holds about one change. */
export interface Reading {
  readonly mark: RoundMark | undefined
  readonly freeze: string | undefined
  /** The process that is at work there. */
  readonly live: string | undefined
  /** Whether the change has an unfinished run there, and why that has stopped. */
  readonly hasRun: boolean
  readonly failure: string | undefined
}

export async function readCluster(
  { client, clock }: RunCluster,
  request: MaintainRequest,
  signal: AbortSignal,
): Promise<Reading> {
  const { live, requests } = await observePresence(client, { clock, signal })
  const stored = await readRun(client, [])
  // The mark is read last, because a run writes it before it gives up its lock and its record.
  const mark = await readMark({ client, clock }, changeOf(request.options))
  const record = [stored?.record, stored?.waiting?.record].find((one) => isOfChange(request, one))
  const freeze = requests.freezes.map((one) => `frozen ${describeRequest(one)}`).join('; ') || undefined
  const isStopped = record?.options.round === mark?.number && !mark?.ended && (!mark?.isFinished || live !== undefined)
  return {
    mark,
    freeze,
    live,
    hasRun: record !== undefined,
    failure: record && isStopped ? failureOfRun(record) : undefined,
  }
}

export class ClusterWatch {
  readonly context: string
  readonly cluster: RunCluster
  /** What tells this cluster from all others. It is undefined until the cluster has answered. */
  id: string | undefined
  reading: Reading | undefined
  /** Set if the cluster denies the user a right, which no wait mends. */
  denial: RunError | undefined
  readonly #request: MaintainRequest
  readonly #checks: RunChecks
  readonly #signal: AbortSignal
  readonly #reads = createKeyedQueue()
  /** When the first reading began that has had no answer since. */
  #askedAt: number | undefined
  #silence: string | undefined = 'it has not answered yet'
  #health: { readonly message: string | undefined; readonly since: number; readonly at: number } | undefined
  #ofNodes: { readonly message: string | undefined; readonly at: number } | undefined
  #failedChecks = 0
  #notedAt = Number.NEGATIVE_INFINITY

  constructor(context: string, { cluster, caller }: { cluster: RunCluster; caller: Caller }, request: MaintainRequest) {
    this.context = context
    this.cluster = cluster
    this.#request = request
    this.#checks = new RunChecks({ caller, request }, request.options)
    this.#signal = caller.cancel
  }

  get state(): Pick<ClusterState, 'context' | 'now' | 'silence' | 'mark' | 'freeze' | 'problem'> {
    const now = this.cluster.clock.now()
    const silentMs = now - (this.#askedAt ?? now)
    const message = this.#silence ?? (silentMs > MAX_ANSWER_MS ? 'a request is taking too long' : undefined)
    const silence = message === undefined ? undefined : { message, hasLasted: silentMs > MAX_OUTAGE_MS }
    const { mark, freeze } = this.reading ?? {}
    return { context: this.context, now, silence, mark, freeze, problem: this.#problem(now) }
  }

  /** Reads the cluster's mark, lock and record. It never rejects for a failed request, which makes the cluster silent instead. */
  refresh(): Promise<void> {
    return this.#reads.run('', () =>
      this.#attempt(async () => {
        this.#askedAt ??= this.cluster.clock.now()
        this.reading = await readCluster(this.cluster, this.#request, this.#signal)
        this.id ??= await clusterId(this.cluster)
        this.#askedAt = undefined
        this.#silence = undefined
      }),
    )
  }

  /** Keeps the reading current until the signal of the caller is aborted. */
  async follow(onChange: () => void): Promise<void> {
    while (!this.#signal.aborted) {
      await this.cluster.clock.after(TICK_MS, this.#signal)
      await this.refresh()
      onChange()
    }
  }

  /** Keeps judging the cluster while it is finished, and notes in its mark that somebody has watched. */
  async judge(round: Round, onChange: () => void): Promise<void> {
    const { clock } = this.cluster
    while (!this.#signal.aborted) {
      const { mark, live } = this.reading ?? {}
      const isFinished = mark !== undefined && isFinishedIn(mark, round) && live === undefined
      if (isFinished) await this.#attempt(() => this.#judgeOnce(mark))
      else [this.#health, this.#ofNodes] = [undefined, undefined]
      onChange()
      await clock.after(isFinished ? TICK_MS : TICK_MS / 10, this.#signal)
    }
    await this.#checks.ended()
  }

  #problem(now: number): Trouble | null | undefined {
    const { message, since = now, at = 0 } = this.#health ?? {}
    // A process that was suspended must not act on what it saw before.
    if (now - at > MAX_ANSWER_MS + LIST_MS + this.#checks.timeoutMs) return undefined
    if (message === undefined) return null
    return { message, hasLasted: this.#failedChecks >= MAX_FAILED_CHECKS || now - since > MAX_OUTAGE_MS }
  }

  async #judgeOnce(mark: RoundMark): Promise<void> {
    const { client, clock } = this.cluster
    const change = changeOf(this.#request.options)
    if (this.#ofNodes === undefined || clock.now() >= this.#ofNodes.at + LIST_MS) {
      const message = problemOfChangedNodes(change, mark, await listNodes(client), await listPods(this.cluster))
      this.#ofNodes = { message, at: clock.now() }
    }
    const failing = await this.#checks.failingNow()
    const isServiceFailing = failing.some(({ role }) => role === 'Service')
    this.#failedChecks = isServiceFailing ? this.#failedChecks + 1 : 0
    const message = this.#ofNodes.message ?? failing[0]?.message
    const now = clock.now()
    this.#health = { message, at: now, since: this.#health?.message && message ? this.#health.since : now }
    if (now < this.#notedAt + NOTE_WATCH_MS) return
    this.#notedAt = now
    await updateMark(this.cluster, change, (stored) => stored && { ...stored, watchedUntil: formatTimestamp(now) })
  }

  async #attempt(act: () => Promise<void>): Promise<void> {
    try {
      await act()
    } catch (error) {
      if (this.#signal.aborted) return
      if (!isKubeError(error)) throw error
      this.#silence = errorMessage(error)
      if (isKubeError(error, 'Forbidden'))
        this.denial = new RunError('Denied', `cannot use the cluster of context ${this.context}`, {
          why: this.#silence,
          fix: GRANT_RIGHTS,
        })
    }
  }
}
