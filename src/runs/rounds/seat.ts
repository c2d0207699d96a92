/** Keeps what one process knows of a cluster of its round, beyond what the cluster holds. */

import { RunError } from '../../core/maintain/maintain-request.ts'
import { describeRequest } from '../../core/maintain/requests.ts'
import type { ClusterState } from '../../core/maintain/rounds/plan-round.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { hasReached, isFinishedIn } from '../../core/maintain/rounds/round-mark.ts'
import type { ClusterWatch } from './cluster-watch.ts'
import { isOver } from './mark-store.ts'

export class Seat {
  readonly watch: ClusterWatch
  runs = 0
  hasSoughtProof = false
  running: Promise<void> | undefined
  /** The failure that this process sees in its own run, sooner than a reading does. */
  ownFailure: string | undefined
  readonly #round: Round
  readonly #isDue: boolean
  /** What the first reading has shown: a failure, until a run has got past it, and a cancellation that was not meant for this process. */
  #former: { failure: string | undefined; readonly cancel: string | undefined } | undefined
  #hadOwnMark = false

  constructor(watch: ClusterWatch, round: Round, isDue: boolean) {
    this.watch = watch
    this.#round = round
    this.#isDue = isDue
  }

  observe(): ClusterState {
    const { watch, runs, hasSoughtProof } = this
    const isRunning = this.running !== undefined
    const { live, failure: stored, mark } = watch.reading ?? {}
    if (watch.reading) this.#former ??= { cancel: mark?.cancel?.id, failure: live === undefined ? stored : undefined }
    if (this.#former && isFinishedIn(mark, this.#round) && !isRunning) this.#former.failure = undefined
    const isRetried = this.#former?.failure !== undefined
    const failure = this.#former?.failure ?? (isRunning ? this.ownFailure : stored)
    const isWorking = isRunning || live !== undefined
    return { ...watch.state, isDue: this.#isDue, runs, hasSoughtProof, isWorking, failure, isRetried }
  }

  /** Returns why this process has to leave the round to others. */
  ousting(): RunError | undefined {
    const { context, reading, denial } = this.watch
    const { mark } = reading ?? {}
    const advice = { fix: 'repeat your command line to go on', isUnfinished: true }
    if (mark?.cancel && this.#former && mark.cancel.id !== this.#former.cancel)
      return new RunError(
        'Interrupted',
        `the round was cancelled ${describeRequest({ since: '', ...mark.cancel })}`,
        advice,
      )
    const isOwn = hasReached(mark, this.#round)
    const isReplaced = this.#hadOwnMark && !isOwn
    this.#hadOwnMark ||= isOwn
    if (isReplaced || (isOver(mark, this.#round) && !(isOwn && mark?.ended === 'Finished')))
      return new RunError('Refused', `another process has aborted or replaced the round in ${context}`, {
        ...advice,
        waitsFor: 'WorkingRun',
      })
    return denial
  }
}
