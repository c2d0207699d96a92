/**
 * Follows a node operation until it ends. The stream breaks when the operator restarts, for example when its own node is
 * rolled, so it reconnects and resumes from the last event.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Answer, KobeApi } from './api.ts'
import { KobeError } from './errors.ts'
import type { ServerEvent } from './event-parser.ts'

export type OperationView = Answer<'getOperation'>
export type OperationNote = Answer<'planRollout'>['notes'][number]

export interface FollowOptions {
  readonly signal?: AbortSignal | undefined
  /** Milliseconds to follow it; absent: until it ends. */
  readonly timeoutMs?: number | undefined
  /** How long to retry an unreachable server. Default 10 minutes, because its own node may be restarting. */
  readonly patienceMs?: number | undefined
  /** Called with the current state, then after each change. */
  readonly onOperation?: ((operation: OperationView) => void) | undefined
  readonly onNote?: ((note: OperationNote) => void) | undefined
  /** Called when the connection is lost, and with undefined when it is restored. */
  readonly onTrouble?: ((error: KobeError | undefined) => void) | undefined
}

const MAX_OUTAGE_MS = 10 * 60_000
/** The server sends a keep-alive every 15 s. */
const SILENCE_MS = 45_000
const FIRST_PAUSE_MS = 250
const LONGEST_PAUSE_MS = 5_000

/** Returns the final state. Throws `KobeError`: `timeout`, `refused` (404: no such operation) or `unreachable`. */
export async function followOperation(api: KobeApi, name: string, options: FollowOptions = {}): Promise<OperationView> {
  const { signal, timeoutMs } = options
  const timeout = timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs)
  const signals = [signal, timeout].filter((one) => one !== undefined)
  const listener = createListener(options)
  try {
    return await follow(api, { name, listener, options, signal: AbortSignal.any(signals) })
  } catch (error) {
    if (timeout?.aborted !== true || signal?.aborted === true) throw error
    throw new KobeError('timeout', `${name} has not ended within ${(timeoutMs ?? 0) / 1000} s`, {
      why: listener.last()?.message,
      fix: 'the operation continues in the background',
    })
  }
}

interface FollowContext {
  readonly name: string
  readonly listener: OperationListener
  readonly options: FollowOptions
  readonly signal: AbortSignal
}

async function follow(api: KobeApi, { name, listener, options, signal }: FollowContext): Promise<OperationView> {
  const { patienceMs = MAX_OUTAGE_MS, onTrouble } = options
  let failingSince: number | undefined
  for (let attempt = 0; ; attempt += 1) {
    const eventsBefore = listener.eventCount()
    const trouble = await listen(api, name, listener, signal)
    const ended = listener.ended()
    if (ended !== undefined) return ended
    if (listener.eventCount() > eventsBefore) {
      attempt = 0
      failingSince = undefined
    }
    const now = performance.now()
    failingSince ??= now
    if (trouble !== undefined) {
      if (now - failingSince > patienceMs) throw trouble
      onTrouble?.(trouble)
    }
    await pause(pauseMs(attempt), undefined, { signal })
  }
}

/** Jittered, because many clients lose their server at once. */
const pauseMs = (attempt: number): number =>
  Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** Math.min(attempt, 10)) * (0.5 + Math.random() / 2)

/** Reads one connection until it closes. Returns the retryable error that broke it, if any. */
async function listen(
  api: KobeApi,
  name: string,
  { onEvent, lastEventId }: OperationListener,
  signal: AbortSignal,
): Promise<KobeError | undefined> {
  try {
    const stream = { signal, timeoutMs: SILENCE_MS, lastEventId: lastEventId(), onEvent }
    await api.events('watchOperation', { params: { name } }, stream)
    return undefined
  } catch (error) {
    if (!isRetryable(error)) throw error
    return error
  }
}

/** Includes 5xx, because authentication needs the host API, which may also be down briefly. */
function isRetryable(error: unknown): error is KobeError {
  if (!(error instanceof KobeError)) return false
  return error.code === 'unreachable' || error.status === 429 || (error.status ?? 0) >= 500
}

interface OperationListener {
  onEvent(event: ServerEvent): void
  lastEventId(): string | undefined
  /** Number of events received. */
  eventCount(): number
  last(): OperationView | undefined
  /** The final state, once the server has sent `end`. */
  ended(): OperationView | undefined
}

function createListener({ onOperation, onNote, onTrouble }: FollowOptions): OperationListener {
  let id: string | undefined
  let eventCount = 0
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
      if (eventCount > 0) onTrouble?.(undefined)
      eventCount += 1
      id = event.id ?? id
      if (event.event === 'operation') operation(event.data)
      if (event.event === 'note') note(event.data)
      if (event.event === 'end') over = true
    },
    lastEventId: () => id,
    eventCount: () => eventCount,
    last: () => last,
    // `end` without a final state means the operation was deleted; the next attempt gets a 404.
    ended: () => (over && last?.ended === true ? last : undefined),
  }
}
