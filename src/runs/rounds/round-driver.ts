/** Executes the plans of a round: it starts the clusters' runs, holds them, and stops them. */

import { isControlNode } from '../../api/node-facts.ts'
import { editedError, type MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import { changeOf } from '../../core/maintain/record/record.ts'
import { brokenNodes } from '../../core/maintain/rounds/judge-cluster.ts'
import {
  holdOf,
  planRound,
  type RoundObserved,
  type RoundPlan,
  type Start,
  type Wait,
} from '../../core/maintain/rounds/plan-round.ts'
import { failureOfRun, hasReached, isFinishedIn, markOfRound } from '../../core/maintain/rounds/round-mark.ts'
import type { Clock } from '../../kube/clock.ts'
import { ifKubeError } from '../../kube/errors.ts'
import type { Caller, Outcome } from '../caller.ts'
import { ClusterProgress } from './cluster-progress.ts'
import { type ClusterWatch, TICK_MS } from './cluster-watch.ts'
import { isOfRun, type RoundStop } from './end-round.ts'
import { isOver, updateMark } from './mark-store.ts'
import type { RoundCaller, RoundRequest } from './round-caller.ts'
import type { RoundJudge } from './round-judge.ts'
import { runIn, sameClusterError } from './round-session.ts'

/** Returns the request of one cluster's run. It goes on without the nodes that an approval has set aside, as long as they are out of order. */
export function requestIn(
  request: MaintainRequest,
  { round, decisions }: Pick<RoundJudge, 'round' | 'decisions'>,
  { context, objects, reading }: ClusterWatch,
  { needsProof, choosesNodes }: Omit<Start, 'context'>,
): MaintainRequest {
  const released = decisions.rejections.filter((one) => one.released)
  const setAside = brokenNodes(released, objects.nodes ?? [])
    .flatMap((node) => (isControlNode(node) ? [] : node.metadata.name))
    .filter((name) => !request.retry.includes(name))
  const skip = setAside.length > 0 && { skip: [...(request.options.skip ?? []), ...setAside] }
  const { number, edition, roundStart } = round
  return {
    ...request,
    options: { ...request.options, ...skip, round: number, edition, roundStart, needsProof },
    inRound: {
      round,
      context,
      choosesNodes,
      repeats: hasReached(reading?.mark, round) ? reading?.mark?.repeats : undefined,
    },
  }
}

interface DriverOptions extends RoundRequest {
  readonly judge: RoundJudge
  readonly caller: RoundCaller
  readonly clock: Clock
  readonly until: number | undefined
}

export class RoundDriver {
  #options: DriverOptions
  readonly #clusters: readonly ClusterProgress[]
  readonly #stopping = new AbortController()
  #wake = new AbortController()
  #failedIn: string | undefined
  #finished = 0
  readonly #runs = new Map<string, Outcome>()
  /** The last wait that the user was told of. */
  #told: string | undefined
  /** Set if a callback has thrown. It is thrown again once the other runs have ended. */
  #crash: { readonly error: unknown } | undefined

  constructor(options: DriverOptions, watches: readonly ClusterWatch[], isDue: (context: string) => boolean) {
    this.#options = options
    this.#clusters = watches.map((watch) => new ClusterProgress(watch, options.judge.round, isDue(watch.context)))
  }

  readonly wake = (): void => this.#wake.abort()

  readonly crash = (error: unknown): void => {
    this.#crash ??= { error }
    this.#stop(new RunError('Failed', 'Kobe has failed', {}))
  }

  async drive(): Promise<RoundStop> {
    const { caller, clock } = this.#options
    let plan: RoundPlan = {}
    while (!caller.cancel.aborted && !this.#stopping.signal.aborted) {
      this.#wake = new AbortController()
      plan = this.#plan()
      if (!(await this.#step(plan))) break
      await clock.after(TICK_MS / 5, AbortSignal.any([this.#wake.signal, caller.cancel]))
    }
    await Promise.all(this.#clusters.map(({ running }) => running))
    if (this.#crash) throw this.#crash.error
    const interrupted =
      caller.cancel.aborted &&
      !plan.isDone &&
      new RunError('Interrupted', 'the round was interrupted', { fix: 'repeat your command line', isUnfinished: true })
    const error = this.#stopping.signal.reason ?? (interrupted || undefined)
    return {
      isDone: plan.isDone === true,
      error,
      failedIn: this.#failedIn,
      wait: plan.wait,
      finished: this.#finished,
      runs: this.#runs,
    }
  }

  /** Executes a plan, and returns false if this process has no more to do. */
  async #step(plan: RoundPlan): Promise<boolean> {
    const { clock, until = Number.POSITIVE_INFINITY } = this.#options
    const { stop, isDone, pass, wait } = plan
    const isInTime = clock.now() < until
    const isBusy = this.#clusters.some(({ running }) => running !== undefined)
    if (stop) this.#stop(stop)
    if (stop || isDone || (!isInTime && !isBusy && !pass)) return false
    if (wait) this.#tell(wait)
    await this.#execute(plan, isInTime)
    return true
  }

  #tell({ kind, message }: Wait): void {
    if (kind === 'Work' || kind === 'Check' || message === this.#told) return
    this.#told = message
    this.#options.caller.say('Info', `Waiting: ${message}.`)
  }

  #stop(error: RunError, context?: string): void {
    if (!this.#stopping.signal.aborted) this.#failedIn = context
    this.#stopping.abort(error)
    this.wake()
  }

  #observe(): RoundObserved {
    const { judge } = this.#options
    return judge.observe(this.#clusters.map((progress) => progress.observe(judge.stateOf(progress.watch))))
  }

  #plan(): RoundPlan {
    const observed = this.#observe()
    const [stop] = this.#clusters.flatMap((progress) => progress.ousting() ?? [])
    const same = sameClusterError(this.#clusters.map(({ watch }) => watch))
    const script = this.#options.caller.editedScript?.()
    const error =
      stop ?? same ?? (script && editedError(script, 'repeat your command line, which begins at the first wave'))
    return error ? { stop: error } : planRound(observed)
  }

  async #execute({ start = [], pass = [] }: RoundPlan, mayStart: boolean): Promise<void> {
    for (const progress of this.#clusters) {
      const own = start.find(({ context }) => context === progress.watch.context)
      if (own && mayStart)
        progress.running = this.#run(progress, own)
          .catch(this.crash)
          .finally(() => this.#ended(progress))
    }
    await Promise.all(
      this.#clusters.filter(({ watch }) => pass.includes(watch.context)).map((progress) => this.#pass(progress)),
    )
  }

  #ended(progress: ClusterProgress): void {
    progress.running = undefined
    this.wake()
  }

  async #pass({ watch }: ClusterProgress): Promise<void> {
    const { judge, request, caller } = this.#options
    const { round } = judge
    const { clock } = watch.cluster
    await updateMark(watch.cluster, changeOf(request.options), (mark) =>
      isOver(mark, round) ? undefined : { ...markOfRound(mark, round, clock.now()), isFinished: true },
    ).then(
      this.wake,
      ifKubeError((why) =>
        caller.say('Warning', `warning: cannot mark ${watch.context} as finished; trying again: ${why}`),
      ),
    )
    await watch.refresh()
  }

  #callerFor(progress: ClusterProgress, caller: Caller): Partial<Caller> {
    return {
      cancel: AbortSignal.any([caller.cancel, this.#stopping.signal]),
      receivers: caller.receivers.filter((one) => isOfRun(one, this.#options.only)),
      hold: () => holdOf(this.#observe(), progress.watch.context),
      halt: () => {
        const error = this.#options.judge.rejectedError()
        return error && { error, spares: progress.runs === 0 ? this.#options.request.retry : [] }
      },
      follow(...call) {
        const follower = caller.follow(...call)
        let hasBegun = false
        const operation: typeof follower.operation = (status, record) => {
          // A resumed record still has the failure of the last part, until the new operation has replaced it.
          hasBegun ||= record.operation?.finishedAt === undefined
          progress.ownFailure = hasBegun ? failureOfRun(record) : undefined
          follower.operation(status, record)
        }
        return { ...follower, operation }
      },
    }
  }

  async #run(progress: ClusterProgress, start: Start): Promise<void> {
    const { request, judge, caller } = this.#options
    const { watch } = progress
    // A second run is only for the proof, and must not repeat the user's decisions about single nodes.
    const asked: MaintainRequest =
      progress.runs === 0 ? request : { ...request, mode: 'start', retry: [], assumeDone: [] }
    const run = runIn(caller, start.context, requestIn(asked, judge, watch, start), (own) =>
      this.#callerFor(progress, own),
    )
    const outcome = await run.catch((error: unknown): Outcome => {
      if (error === this.#stopping.signal.reason || error === caller.cancel.reason) return {}
      throw error
    })
    if (typeof outcome === 'string') return progress.noteOutage(outcome)
    const { error, finished = 0 } = outcome
    this.#finished += finished
    this.#runs.set(watch.context, outcome)
    await Promise.race([watch.refresh(), this.#options.clock.after(MAX_REFRESH_MS, this.#stopping.signal)])
    progress.ownFailure = undefined
    // Another process or a freeze has come between the plan and the lock, and the next plan waits for that.
    if (error?.advice.waitsFor === 'WorkingRun' || error?.advice.waitsFor === 'Freeze') return
    progress.noteRun(start.needsProof && start.choosesNodes && finished > 0)
    this.#conclude(watch, error)
  }

  #conclude(watch: ClusterWatch, error: RunError | undefined): void {
    const isFinished = isFinishedIn(watch.reading?.mark, this.#options.judge.round)
    const isLate = error?.kind === 'Postponed' || error?.kind === 'OutsideWindow'
    if (isFinished && (error === undefined || error.kind === 'Failed' || isLate)) return
    if (error && !isLate) this.#stop(error, watch.context)
    // Only the end of its time leaves a run unfinished without a failure, and the clusters' clocks may differ.
    else this.#options = { ...this.#options, until: 0 }
  }
}

const MAX_REFRESH_MS = 60_000
