/**
 * The last request for each machine, and how it ended. This is how the planner learns of a refusal, and what spaces retries. It is
 * kept in memory only: after an operator restart the request is made once more.
 */

import { isRecord } from '../../../base/is-record.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { MachineFacts, MachineFailure } from '../../../core/nodes/model.ts'
import type { MachineAction } from '../../../core/nodes/run/action.ts'
import { takesNodeDown } from '../../../core/nodes/run/action.ts'
import { PROVIDER_PATIENCE_MS } from '../../../core/nodes/run/run-facts.ts'
import { sameStatus } from '../../../core/status-equality.ts'
import type { Machine, ProviderError } from '../../../providers/provider.ts'
import { BRIEF_WAIT_MS, CALL_TIMEOUT_MS, type ProviderCalls, retryDelayMs } from './provider-calls.ts'

interface SentRequest {
  readonly operationUid: string
  readonly action: MachineAction
  readonly attempts: number
  /** Monotonic; absent while the call is in flight. */
  readonly finishedAt?: number
  readonly answer?: unknown
  /** During a retry: the error of the attempt before. */
  readonly error: ProviderError | undefined
}

const MAX_RETRY_DELAY_MS = 30_000

export class MachineRequests {
  readonly #calls: ProviderCalls
  readonly #onSent: () => void
  /** An earlier operator may have sent requests until then. */
  readonly #createdAt: number
  readonly #byMachine = new Map<string, SentRequest>()

  constructor(calls: ProviderCalls, onSent: () => void) {
    this.#calls = calls
    this.#onSent = onSent
    this.#createdAt = calls.clock.monotonic()
  }

  /** Time until the action may be sent. Accepted requests back off too: a provider may accept one and do nothing. */
  waitMs(operationUid: string, action: MachineAction): number {
    const last = this.#last(operationUid, action.machineId)
    let notBefore = this.#calls.throttledUntil
    if (last !== undefined) {
      if (last.finishedAt === undefined) return CALL_TIMEOUT_MS
      if (sameStatus(last.action, action))
        notBefore = Math.max(notBefore, last.finishedAt + retryDelayMs(last.attempts, MAX_RETRY_DELAY_MS))
    }
    return Math.max(0, notBefore - this.#calls.clock.monotonic())
  }

  async send(operationUid: string, action: MachineAction, call: () => Promise<unknown>): Promise<void> {
    const last = this.#last(operationUid, action.machineId)
    const repeated = sameStatus(last?.action, action) ? last : undefined
    const request = { operationUid, action, attempts: (repeated?.attempts ?? 0) + 1, error: repeated?.error }
    this.#byMachine.set(action.machineId, request)
    const finished = this.#calls.run(`${action.kind} ${action.node}`, call).then(({ error, value: answer }) => {
      if (this.#byMachine.get(action.machineId) === request)
        this.#byMachine.set(action.machineId, { ...request, error, answer, finishedAt: this.#calls.clock.monotonic() })
      this.#onSent()
    })
    await this.#calls.within(BRIEF_WAIT_MS, finished)
  }

  /** The machine as the planner sees it. A failure in a list from before the request ended may belong to an older request. */
  describe(operationUid: string | undefined, machine: Machine, listedAt: number): MachineFacts {
    const last = this.#last(operationUid, machine.id)

    const { failure: listed, ...rest } = machine
    const isLongAgo = (time?: number): boolean => time !== undefined && listedAt - time >= PROVIDER_PATIENCE_MS
    if (last === undefined) return { ...rest, undisturbed: isLongAgo(this.#createdAt) }
    const isListCurrent = last.finishedAt !== undefined && listedAt >= last.finishedAt
    const failure = failureOf(last, isListCurrent ? listed : undefined)
    return omitUndefined({
      ...rest,
      failure,
      undisturbed: isLongAgo(last.finishedAt),
      awaitingAnswer: last.finishedAt === undefined,
      clusterStepDone: isClusterStepDone(last) || undefined,
      mayGoDown: this.#mayGoDown(last, failure),
    })
  }

  #mayGoDown({ action, finishedAt }: SentRequest, failure: MachineFailure | undefined): boolean {
    if (!takesNodeDown(action)) return false
    if (finishedAt === undefined) return true
    const hadNoEffect = failure !== undefined && (failure.afterAccepting || failure.code !== 'Transient')
    return !hadNoEffect && this.#calls.clock.monotonic() - finishedAt < CALL_TIMEOUT_MS
  }

  #last(operationUid: string | undefined, machineId: string): SentRequest | undefined {
    const last = this.#byMachine.get(machineId)
    return last?.operationUid === operationUid ? last : undefined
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
