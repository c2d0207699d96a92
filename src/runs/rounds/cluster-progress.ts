/** Keeps what one process knows of a cluster of its round, beyond what the cluster holds. */

import { RunError } from '../../core/maintain/maintain-request.ts'
import { describeIntervention } from '../../core/maintain/record/interventions.ts'
import { MAX_OUTAGE_MS } from '../../core/maintain/record/run-life.ts'
import type { ClusterState } from '../../core/maintain/rounds/plan-round.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { hasEarlierStart, hasReached, isFinishedIn } from '../../core/maintain/rounds/round-mark.ts'
import { type ClusterWatch, type Reading, TICK_MS } from './cluster-watch.ts'
import { isOver } from './mark-store.ts'

export class ClusterProgress {
  readonly watch: ClusterWatch
  runs = 0
  running: Promise<void> | undefined
  /** The failure that this process sees in its own run, sooner than a reading does. */
  ownFailure: string | undefined
  readonly #round: Round
  readonly #isDue: boolean
  /** What the first reading has shown: a failure, until a run has got past it, and a cancellation that was not meant for this process. */
  #former: { failure: string | undefined; readonly cancel: string | undefined } | undefined
  #hadOwnMark = false
  /** The runs since the cluster last lost its proof, which was at `from`. */
  #attempts = { from: undefined as string | undefined, runs: 0, hasSoughtProof: false }
  /** Set while requests fail before a run has begun. */
  #outage: { readonly message: string; readonly since: number; readonly at: number } | undefined

  constructor(watch: ClusterWatch, round: Round, isDue: boolean) {
    this.watch = watch
    this.#round = round
    this.#isDue = isDue
  }

  noteRun(hasSoughtProof: boolean): void {
    this.runs += 1
    this.#outage = undefined
    this.#attempts = { ...this.#attempts, runs: this.#attempts.runs + 1, hasSoughtProof }
  }

  noteOutage(message: string): void {
    const at = this.watch.cluster.clock.now()
    this.#outage = { message, at, since: this.#outage?.since ?? at }
  }

  observe(judged: Pick<ClusterState, 'problem' | 'isVoidAgain'>): ClusterState {
    const { state, reading } = this.watch
    const isRunning = this.running !== undefined
    if (reading) this.#remember(reading)
    return {
      ...state,
      ...judged,
      runs: this.#attempts.runs,
      hasSoughtProof: this.#attempts.hasSoughtProof,
      silence: state.silence ?? this.#pause(state.now),
      isDue: this.#isDue,
      isWorking: isRunning || reading?.live !== undefined,
      failure: this.#former?.failure ?? (isRunning ? this.ownFailure : reading?.failure),
      isRetried: this.#former?.failure !== undefined,
    }
  }

  #remember({ live, failure, mark }: Reading): void {
    this.#former ??= { cancel: mark?.cancel?.id, failure: live === undefined ? failure : undefined }
    if (isFinishedIn(mark, this.#round) && this.running === undefined) this.#former.failure = undefined
    const from = hasReached(mark, this.#round) ? mark?.provesFrom : undefined
    if (this.#attempts.from !== from) this.#attempts = { from, runs: 0, hasSoughtProof: false }
  }

  /** Makes the cluster silent for a moment after a failed request, so that its run is tried again, but not for ever. */
  #pause(now: number): ClusterState['silence'] {
    const { message = '', since = now, at = Number.NEGATIVE_INFINITY } = this.#outage ?? {}
    return now < at + TICK_MS ? { message, hasLasted: at - since > MAX_OUTAGE_MS } : undefined
  }

  /** Returns why this process has to leave the round to others. */
  ousting(): RunError | undefined {
    const { context, reading, denial } = this.watch
    const { mark } = reading ?? {}
    const advice = { fix: 'repeat your command line to go on', isUnfinished: true }
    if (mark?.cancel && this.#former && mark.cancel.id !== this.#former.cancel)
      return new RunError(
        'Interrupted',
        `the round was cancelled ${describeIntervention({ since: '', ...mark.cancel })}`,
        advice,
      )
    const isOwn = hasReached(mark, this.#round)
    const isReplaced = (this.#hadOwnMark && !isOwn) || hasEarlierStart(mark, this.#round)
    this.#hadOwnMark ||= isOwn
    if (isReplaced || (isOver(mark, this.#round) && !(isOwn && mark?.ended === 'Finished')))
      return new RunError('Refused', `another process has aborted or replaced the round in ${context}`, {
        ...advice,
        waitsFor: 'WorkingRun',
      })
    return denial
  }
}
