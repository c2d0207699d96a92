/**
 * Follows a node operation until it ends. The event stream breaks when the operator restarts, for example because its
 * own node is being rolled. The client then reconnects and resumes from the last event.
 */

import type { Answer, KobeApi } from './api.ts'
import { KobeError } from './errors.ts'
import type { ServerEvent } from './event-parser.ts'
import { isTransient, retryPauseMs, systemClock } from './retry.ts'

export type OperationView = Answer<'getOperation'>
export type OperationNote = Answer<'planRollout'>['notes'][number]

export interface FollowOptions {
  readonly signal?: AbortSignal | undefined
  /** How long to follow the operation, in milliseconds. By default, it is followed until it ends. */
  readonly timeoutMs?: number | undefined
  /** How long to retry an unreachable server. Default 10 minutes, because the operator's own node may be restarting. */
  readonly patienceMs?: number | undefined
  /** Called with the current state, then after each change. */
  readonly onOperation?: ((operation: OperationView) => void) | undefined
  readonly onNote?: ((note: OperationNote) => void) | undefined
  /** Called with the error when the connection fails, and with undefined for each event after the first, which shows that it works. */
  readonly onTrouble?: ((error: KobeError | undefined) => void) | undefined
}

const DEFAULT_PATIENCE_MS = 10 * 60_000
/** The silence after which the stream counts as broken. The server sends a keep-alive every 15 s. */
const SILENCE_MS = 45_000

/**
 * Follows a node operation until it ends, and returns its final state.
 * @throws KobeError with the code `timeout`, `unreachable` or `refused` (status 404 if the operation does not exist).
 */
export async function followOperation(api: KobeApi, name: string, options: FollowOptions = {}): Promise<OperationView> {
  const { signal, timeoutMs } = options
  const timeout = timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs)
  const signals = [signal, timeout].filter((one) => one !== undefined)
  const listener = createListener(options)
  try {
    return await follow(api, name, listener, { ...options, signal: AbortSignal.any(signals) })
  } catch (error) {
    if (timeout?.aborted !== true || signal?.aborted === true) throw error
    throw new KobeError('timeout', `${name} has not ended within ${(timeoutMs ?? 0) / 1000} s`, {
      why: listener.last()?.message,
      fix: 'the operation continues in the background',
    })
  }
}

async function follow(
  api: KobeApi,
  name: string,
  { onEvent, lastEventId, ended }: OperationListener,
  { signal, onTrouble, patienceMs = DEFAULT_PATIENCE_MS }: FollowOptions,
): Promise<OperationView> {
  const { clock = systemClock } = api
  const onRetry = (error: KobeError) => onTrouble?.(error)
  const stream = { signal, patienceMs, expectServer: true, timeoutMs: SILENCE_MS, onRetry, onEvent }
  // The number of connection attempts since the last one that delivered data.
  let silent = 0
  const onOpen = () => {
    silent = 0
  }
  for (;;) {
    silent += 1
    const trouble = await api
      .events('watchOperation', { params: { name } }, { ...stream, onOpen, lastEventId: lastEventId() })
      .catch((error: unknown) => {
        // Only a stream that broke after it opened is reconnected. `api.events` has already retried one that never opened.
        if (silent > 0 || !isTransient(error)) throw error
        return error
      })
    const final = ended()
    if (final !== undefined) return final
    if (trouble !== undefined) onTrouble?.(trouble)
    await clock.pause(retryPauseMs(silent + 1), { signal })
  }
}

interface OperationListener {
  onEvent(event: ServerEvent): void
  lastEventId(): string | undefined
  last(): OperationView | undefined
  /** Returns the operation's final state once the server has sent the `end` event, and undefined until then. */
  ended(): OperationView | undefined
}

function createListener({ onOperation, onNote, onTrouble }: FollowOptions): OperationListener {
  let id: string | undefined
  let hasEvents = false
  let text = ''
  let last: OperationView | undefined
  let over = false
  const seenNotes = new Set<string>()
  const note = (data: string): void => {
    // A reconnected stream may replay earlier notes.
    if (seenNotes.has(data)) return
    seenNotes.add(data)
    onNote?.(JSON.parse(data))
  }
  const operation = (data: string): void => {
    if (data === text) return
    text = data
    last = JSON.parse(data)
    if (last !== undefined) onOperation?.(last)
  }
  return {
    onEvent(event) {
      if (hasEvents) onTrouble?.(undefined)
      hasEvents = true
      id = event.id ?? id
      if (event.event === 'operation') operation(event.data)
      if (event.event === 'note') note(event.data)
      if (event.event === 'end') over = true
    },
    lastEventId: () => id,
    last: () => last,
    // `end` without a final state means the operation was deleted; the next attempt gets a 404.
    ended: () => (over && last?.ended === true ? last : undefined),
  }
}
