/**
 * Remembers the last provider request for each machine and how it ended, so that the planner learns of refusals and
 * retries back off. The record is kept in memory only, so after an operator restart a request may be sent once more.
 */

import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { isRecord } from '../../../base/is-record.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { MachineFacts, MachineFailure } from '../../../core/nodes/provider-facts.ts'
import type { ProviderAction } from '../../../core/nodes/state/action.ts'
import { requestKey, takesNodeDown } from '../../../core/nodes/state/action.ts'
import { PROVIDER_PATIENCE_MS } from '../../../core/nodes/state/run-facts.ts'
import { sameStatus } from '../../../core/status-equality.ts'
import type { Machine, ProviderError } from '../../../providers/provider.ts'
import { BRIEF_WAIT_MS, CALL_TIMEOUT_MS, type ProviderCalls, retryDelayMs } from './provider-calls.ts'

interface SentRequest {
  readonly scope: string
  readonly action: ProviderAction
  readonly attempts: number
  /** The monotonic time at which the call ended. Undefined while the call is in flight. */
  readonly finishedAt?: number
  readonly answer?: unknown
  /** The error with which the call failed. While a retry is in flight, it is the error of the previous attempt. */
  readonly error: ProviderError | undefined
}

const MAX_RETRY_DELAY_MS = 30_000

/**
 * Returns the key under which provider requests are remembered. It changes with each new operation and each resume, so
 * that earlier failures are forgotten and the requests are tried again.
 */
export function requestScope({ status }: ManagedCluster): string {
  const { uid = '', resumes = 0 } = status?.operation ?? {}
  return `${uid}/${resumes}`
}

export class MachineRequests {
  readonly #calls: ProviderCalls
  readonly #onSent: (action: ProviderAction) => void
  /** The monotonic time at which this record began. A previous operator process may have sent unrecorded requests until then. */
  readonly #createdAt: number
  readonly #byKey = new Map<string, SentRequest>()

  constructor(calls: ProviderCalls, onSent: (action: ProviderAction) => void) {
    this.#calls = calls
    this.#onSent = onSent
    this.#createdAt = calls.clock.monotonic()
  }

  /**
   * Returns the time until the action may be sent. Repeating an accepted request backs off too, because a provider may
   * accept a request and do nothing.
   */
  waitMs(scope: string, action: ProviderAction): number {
    const last = this.#last(scope, requestKey(action))
    let notBefore = this.#calls.throttledUntil
    if (last !== undefined) {
      if (last.finishedAt === undefined) return CALL_TIMEOUT_MS
      if (sameStatus(last.action, action))
        notBefore = Math.max(notBefore, last.finishedAt + retryDelayMs(last.attempts, MAX_RETRY_DELAY_MS))
    }
    return Math.max(0, notBefore - this.#calls.clock.monotonic())
  }

  async send(scope: string, action: ProviderAction, call: () => Promise<unknown>): Promise<void> {
    const last = this.#last(scope, requestKey(action))
    for (const [key, earlier] of this.#byKey) if (earlier.scope !== scope) this.#byKey.delete(key)
    const repeated = sameStatus(last?.action, action) ? last : undefined
    const request = { scope, action, attempts: (repeated?.attempts ?? 0) + 1, error: repeated?.error }
    this.#byKey.set(requestKey(action), request)
    const finished = this.#calls
      .run(`${action.kind} ${'node' in action ? action.node : requestKey(action)}`, call)
      .then(({ error, value: answer }) => {
        if (this.#byKey.get(requestKey(action)) === request)
          this.#byKey.set(requestKey(action), { ...request, error, answer, finishedAt: this.#calls.clock.monotonic() })
        this.#onSent(action)
      })
    await this.#calls.within(BRIEF_WAIT_MS, finished)
  }

  /**
   * Combines a listed machine with the outcome of the last request for it. A failure in the list is ignored if the list
   * was read before that request ended, because it may belong to an older request.
   */
  describe(scope: string | undefined, machine: Machine, listedAt: number): MachineFacts {
    const last = this.#last(scope, machine.id)

    const { failure: listed, ...rest } = machine
    const isLongAgo = (time?: number): boolean => time !== undefined && listedAt - time >= PROVIDER_PATIENCE_MS
    // A machine in state Error reports its failure even if no request was sent for it, because another attempt would not clear that state.
    const fatal = machine.state === 'Error' ? listed : undefined
    if (last === undefined)
      return omitUndefined({
        ...rest,
        failure: fatal,
        undisturbed: isLongAgo(this.#byKey.get(machine.id)?.finishedAt ?? this.#createdAt),
      })
    const isListCurrent = last.finishedAt !== undefined && listedAt >= last.finishedAt
    // If the provider answered that the cluster-wide upgrade step was already done, it did nothing. Any failure in the
    // list then belongs to an earlier operation, and is ignored.
    const failure = failureOf(last, isListCurrent && !isClusterStepDone(last) ? listed : undefined)
    return omitUndefined({
      ...rest,
      failure,
      undisturbed: isLongAgo(last.finishedAt),
      awaitingAnswer: last.finishedAt === undefined,
      clusterStepDone: isClusterStepDone(last) || undefined,
      mayGoDown: this.#mayGoDown(last, failure),
    })
  }

  /** Returns the failed requests of a scope, by `requestKey`. They include requests for groups, and for machines that do not exist. */
  failures(scope: string | undefined): ReadonlyMap<string, MachineFailure> {
    const failures = new Map<string, MachineFailure>()
    for (const [key, request] of this.#byKey) {
      const failure = request.scope === scope ? failureOf(request, undefined) : undefined
      if (failure !== undefined) failures.set(key, failure)
    }
    return failures
  }

  acceptedTerminations(): ReadonlySet<string> {
    const accepted = [...this.#byKey.values()].filter(({ finishedAt, error }) => finishedAt !== undefined && !error)
    return new Set(accepted.flatMap(({ action }) => (action.kind === 'TerminateMachine' ? action.machineId : [])))
  }

  #mayGoDown({ action, finishedAt }: SentRequest, failure: MachineFailure | undefined): boolean {
    if (!takesNodeDown(action)) return false
    if (finishedAt === undefined) return true
    const hadNoEffect = failure !== undefined && (failure.afterAccepting || failure.code !== 'Transient')
    return !hadNoEffect && this.#calls.clock.monotonic() - finishedAt < CALL_TIMEOUT_MS
  }

  #last(scope: string | undefined, key: string): SentRequest | undefined {
    const last = this.#byKey.get(key)
    return last?.scope === scope ? last : undefined
  }
}

const isClusterStepDone = ({ action, answer }: SentRequest): boolean =>
  action.kind === 'UpgradeCluster' && isRecord(answer) && answer['done'] === true

function failureOf({ action, attempts, error }: SentRequest, listed: Machine['failure']): MachineFailure | undefined {
  const cause = error ?? listed
  if (cause === undefined) return undefined
  return omitUndefined<MachineFailure>({
    code: cause.code,
    message: cause.message,
    request: action.kind,
    settings: action.kind === 'ApplySettings' ? action.settings : undefined,
    attempts,
    afterAccepting: error === undefined,
  })
}
