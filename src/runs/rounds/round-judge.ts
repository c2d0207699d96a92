/** Keeps judging the clusters that a round has reached, and stores what it finds: trouble in a cluster's mark, and a rejection in all clusters. */

import { parseDuration } from '../../api/duration.ts'
import { RUN_DEFAULTS } from '../../api/run-defaults.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { RunError } from '../../core/maintain/maintain-request.ts'
import { changeOf } from '../../core/maintain/record/record.ts'
import { MAX_OUTAGE_MS } from '../../core/maintain/record/run-life.ts'
import {
  type Decisions,
  mergeDecisions,
  NO_DECISIONS,
  newRejection,
  rejectionOf,
} from '../../core/maintain/rounds/decisions.ts'
import { type ClusterObserved, type Judgement, judgeCluster } from '../../core/maintain/rounds/judge-cluster.ts'
import type { ClusterState, RoundObserved } from '../../core/maintain/rounds/plan-round.ts'
import { type Round, usesRoundStart } from '../../core/maintain/rounds/round.ts'
import { rejectedError, type Wording } from '../../core/maintain/rounds/round-errors.ts'
import { hasReached, isFinishedIn, laterWavesOf, type RoundMark } from '../../core/maintain/rounds/round-mark.ts'
import { sameStatus } from '../../core/status-equality.ts'
import { RunChecks } from '../run-checks.ts'
import { type ClusterWatch, TICK_MS } from './cluster-watch.ts'
import type { RoundRequest } from './round-caller.ts'
import { MAX_ANSWER_MS } from './watched-objects.ts'

const NOTE_WATCH_MS = 60_000
/** How many failures of a check in a row count as lasting. The first one already holds the round. */
const MAX_FAILED_CHECKS = 3

/** What is kept of one cluster between two judgements. */
interface JudgeMemory {
  readonly checks: RunChecks
  failedChecks: number
  watchedSince: number
  /** When the cluster was last looked at, and when its mark was last told so. */
  seenAt: number
  notedAt: number
  isVoidAgain?: boolean
  last?: (Judgement & { readonly isFinished: boolean; readonly at: number }) | undefined
}

/** `Stores` is the process of a round. `Previews` stores nothing, and `Looks` does not run the user's checks either. */
export type Role = 'Stores' | 'Previews' | 'Looks'

export const wordingOf = ({ request, approveLine = 'kobe node approve --file FILE' }: RoundRequest): Wording => ({
  approveLine,
  usesRoundStart: usesRoundStart(request.command),
})

export const decisionsIn = (watches: readonly ClusterWatch[], ...more: Decisions[]): Decisions =>
  mergeDecisions([...watches.flatMap(({ reading }) => reading?.decisions ?? []), ...more])

export const markIn =
  (watches: readonly ClusterWatch[]) =>
  (context: string): RoundMark | undefined =>
    watches.find((one) => one.context === context)?.reading?.mark

export class RoundJudge {
  round: Round
  readonly #asked: RoundRequest
  readonly #watches: readonly ClusterWatch[]
  readonly #role: Role
  readonly #memories = new Map<ClusterWatch, JudgeMemory>()
  /** What this process has decided. It holds here even if no cluster takes the write. */
  #own = NO_DECISIONS

  constructor(asked: RoundRequest, watches: readonly ClusterWatch[], round: Round, role: Role) {
    this.round = round
    this.#asked = asked
    this.#watches = watches
    this.#role = role
  }

  get decisions(): Decisions {
    return decisionsIn(this.#watches, this.#own)
  }

  observe(clusters: readonly ClusterState[]): RoundObserved {
    const { waves, only, skipsGate, request } = this.#asked
    const { round, decisions } = this
    return {
      ...wordingOf(this.#asked),
      round,
      decisions,
      waves,
      clusters,
      only,
      skipsGate,
      retries: request.retry.length > 0,
    }
  }

  /** `added` are decisions that this process is about to make. */
  rejectedError(added = NO_DECISIONS): RunError | undefined {
    const rejection = rejectionOf(mergeDecisions([this.decisions, added]), this.round)
    return rejection && rejectedError(rejection, wordingOf(this.#asked))
  }

  /** Adds decisions, and stores all of them in each cluster that answers. Returns the clusters that have them. */
  async decide(added: Partial<Decisions>): Promise<ClusterWatch[]> {
    this.#own = mergeDecisions([this.#own, { ...NO_DECISIONS, ...added }])
    if (this.#role !== 'Stores') return []
    const answering = this.#watches.filter(({ state }) => !state.silence)
    const kept = await Promise.all(answering.map((watch) => this.#inTime(watch, watch.keep(this.decisions))))
    return answering.filter((_watch, at) => kept[at])
  }

  /** Returns the cluster's judgement, unless it is too old, or is from before the cluster was finished. */
  judgementOf(watch: ClusterWatch): Judgement | undefined {
    const { last, checks } = this.#memoryOf(watch)
    // A process that was suspended must not act on what it saw before.
    const isFresh = last !== undefined && watch.cluster.clock.now() - last.at <= MAX_ANSWER_MS + checks.timeoutMs
    return isFresh && this.#isJudged(watch) && last.isFinished === this.#isFinished(watch) ? last : undefined
  }

  stateOf(watch: ClusterWatch): Pick<ClusterState, 'problem' | 'isVoidAgain'> {
    const judgement = this.judgementOf(watch)
    return {
      problem: judgement && (judgement.trouble ?? null),
      isVoidAgain: this.#memoryOf(watch).isVoidAgain === true,
    }
  }

  /** Judges each cluster that the round has reached once, and waits for its lists while it answers. */
  async judgeAll(): Promise<void> {
    await Promise.all(
      this.#watches.map(async (watch) => {
        const { clock } = watch.cluster
        const deadline = clock.now() + MAX_OUTAGE_MS
        const isOpen = (): boolean => this.#isJudged(watch) && !watch.denial && !watch.caller.cancel.aborted
        while (isOpen() && !(await this.#inTime(watch, this.#judge(watch))) && clock.now() < deadline)
          await clock.after(TICK_MS / 100)
      }),
    )
  }

  /** Keeps the cluster's reading, its decisions and its judgement current, until `signal` is aborted. */
  async follow(watch: ClusterWatch, signal: AbortSignal, onChange: () => void): Promise<void> {
    const { clock } = watch.cluster
    const reading = async (): Promise<void> => {
      await clock.after(TICK_MS, signal)
      if (!signal.aborted) await watch.refresh()
      if (!signal.aborted && !watch.state.silence) await watch.keep(this.decisions)
    }
    const judging = async (): Promise<void> => {
      const isDue = !this.judgementOf(watch) || clock.now() >= this.#memoryOf(watch).seenAt + TICK_MS
      if (isDue && (await this.#judge(watch))) onChange()
      await clock.after(this.#isFinished(watch) && this.judgementOf(watch) ? TICK_MS : TICK_MS / 10, signal)
    }
    const repeat = async (step: () => Promise<void>): Promise<void> => {
      while (!signal.aborted) await step()
    }
    await Promise.all([repeat(() => reading().then(onChange)), repeat(judging)])
  }

  /** Tells the marks that this process no longer watches, and waits for its checks. */
  async leave(): Promise<void> {
    await Promise.all(
      [...this.#memories].map(async ([watch, { checks }]) => {
        const isOwn = (mark: RoundMark | undefined): mark is RoundMark => mark?.watchedBy === watch.caller.identity
        if (isOwn(watch.reading?.mark) && !watch.state.silence)
          await this.#inTime(
            watch,
            watch.update(({ mark }) =>
              isOwn(mark) ? { mark: omitUndefined<RoundMark>({ ...mark, watchedBy: undefined }) } : undefined,
            ),
          )
        await checks.ended()
      }),
    )
  }

  /** Gives up waiting for a cluster once it counts as silent. */
  async #inTime(watch: ClusterWatch, work: Promise<boolean>): Promise<boolean> {
    const done = new AbortController()
    const patienceMs = MAX_ANSWER_MS + this.#memoryOf(watch).checks.timeoutMs
    const late = watch.cluster.clock.after(patienceMs, done.signal).then(() => false)
    return await Promise.race([work, late]).finally(() => done.abort())
  }

  #memoryOf(watch: ClusterWatch): JudgeMemory {
    return this.#memories.getOrInsertComputed(watch, () => {
      const { request } = this.#asked
      const now = watch.cluster.clock.now()
      const checks = new RunChecks({ caller: watch.caller, request }, request.options)
      return { checks, failedChecks: 0, watchedSince: now, seenAt: now, notedAt: Number.NEGATIVE_INFINITY }
    })
  }

  /** Another change's run takes nodes down on purpose, so the cluster is judged again only after it. */
  #isJudged({ reading, state }: ClusterWatch): boolean {
    const { mark, isBusyOtherwise } = reading ?? {}
    const matters = !mark?.ended || (mark.ended !== 'Aborted' && mark.firstRound !== undefined)
    return hasReached(mark, this.round) && matters && !isBusyOtherwise && !state.silence
  }

  #isFinished({ reading }: ClusterWatch): boolean {
    return isFinishedIn(reading?.mark, this.round) && reading?.live === undefined
  }

  async #check(memory: JudgeMemory): Promise<ClusterObserved['check']> {
    if (this.#role === 'Looks' && memory.checks.all.length > 0) return undefined
    const failing = await memory.checks.failingNow()
    memory.failedChecks = failing.some(({ role }) => role === 'Service') ? memory.failedChecks + 1 : 0
    return failing[0] ? { message: failing[0].message, hasLasted: memory.failedChecks >= MAX_FAILED_CHECKS } : null
  }

  #wavesAround({ context }: ClusterWatch): Pick<ClusterObserved, 'requireProof' | 'laterWaves'> {
    const { waves } = this.#asked
    return {
      requireProof: waves.find(({ contexts }) => contexts.includes(context))?.requireProof !== false,
      laterWaves: laterWavesOf(context, waves, this.round, markIn(this.#watches)),
    }
  }

  /** After a pause of this process, the watches may not have caught up yet. */
  #noteGap(watch: ClusterWatch, memory: JudgeMemory): void {
    const now = watch.cluster.clock.now()
    if (now - memory.seenAt > 2 * MAX_ANSWER_MS + memory.checks.timeoutMs) {
      watch.objects.relist()
      memory.watchedSince = now
    }
    memory.seenAt = now
  }

  /** Returns what there is to judge, or undefined while something of that is not known. */
  async #gather(watch: ClusterWatch, memory: JudgeMemory): Promise<Omit<ClusterObserved, 'mark'> | undefined> {
    const { objects, cluster } = watch
    const isFinished = this.#isFinished(watch)
    const isKnown = (): boolean =>
      this.#isJudged(watch) &&
      isFinished === this.#isFinished(watch) &&
      !!objects.nodes &&
      (!isFinished || !!objects.pods)
    if (!isKnown()) return undefined
    const check = isFinished ? await this.#check(memory) : undefined
    const { options } = this.#asked.request
    if (!isKnown()) return undefined
    return {
      ...this.#wavesAround(watch),
      change: changeOf(options),
      nodes: objects.nodes ?? [],
      pods: isFinished ? objects.pods : undefined,
      check,
      record: watch.reading?.record,
      isWorking: watch.reading?.live !== undefined,
      rejections: this.decisions.rejections,
      nodeTimeoutMs: parseDuration(options.nodeTimeout ?? RUN_DEFAULTS.nodeTimeout) ?? 0,
      watchedSince: memory.watchedSince,
      now: cluster.clock.now(),
    }
  }

  /** Returns true once the cluster has a judgement, and that is stored. */
  async #judge(watch: ClusterWatch): Promise<boolean> {
    const memory = this.#memoryOf(watch)
    this.#noteGap(watch, memory)
    const observed = await this.#gather(watch, memory).catch((error: unknown) => {
      if (!watch.caller.cancel.aborted) throw error
    })
    const mark = watch.reading?.mark
    const judgement = observed && mark && (await this.#store(watch, memory, { ...observed, mark }))
    memory.last = judgement ? { ...judgement, isFinished: observed.pods !== undefined, at: observed.now } : undefined
    memory.isVoidAgain ||= (memory.last?.mark.voids ?? 0) > Math.max(1, mark?.voids ?? 0)
    return memory.last !== undefined
  }

  async #store(watch: ClusterWatch, memory: JudgeMemory, observed: ClusterObserved): Promise<Judgement | undefined> {
    const judgement = judgeCluster(observed)
    const time = formatTimestamp(observed.now)
    // The mark keeps the evidence of a rejection, in case no cluster takes the rejection itself.
    if (judgement.rejection) {
      const rejections = [newRejection(this.round, judgement.rejection, time, watch.context)]
      if (!rejectionOf(this.decisions, this.round)) await this.decide({ rejections })
      return { ...judgement, trouble: { message: judgement.rejection.cause, hasLasted: true } }
    }
    if (this.#role !== 'Stores') {
      watch.reading &&= { ...watch.reading, mark: judgement.mark }
      return judgement
    }
    const notes = observed.pods !== undefined && observed.now >= memory.notedAt + NOTE_WATCH_MS
    if (!notes && sameStatus(judgement.mark, observed.mark)) return judgement
    if (notes) memory.notedAt = observed.now
    const mark = { ...judgement.mark, ...(notes && { watchedUntil: time, watchedBy: watch.caller.identity }) }
    // If somebody else has written the mark meanwhile, the next judgement starts from that.
    await watch.update((stored) => (sameStatus(stored.mark, observed.mark) ? { mark } : undefined))
    return sameStatus(watch.reading?.mark, mark) ? judgement : undefined
  }
}
