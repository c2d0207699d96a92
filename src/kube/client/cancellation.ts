/** Runs one request under a deadline and an abort signal. */
import { systemClock } from '../clock.ts'
import { KubeError } from '../errors.ts'
import { unreachable } from './response-error.ts'

/** Cancels one request. It is a lightweight substitute for an AbortSignal, whose creation would be a large share of a request's cost. */
export class Cancellation {
  #destroy: ((reason: Error) => void) | undefined
  #reason: Error | undefined
  /** The callback that the transport calls for each chunk of the response that arrives. */
  readonly onData: () => void

  constructor(onData: () => void) {
    this.onData = onData
  }

  /** Sets the callback that tears down the request, replacing any earlier one. It runs immediately if the request is already cancelled. */
  onCancel(destroy: (reason: Error) => void): void {
    this.#destroy = destroy
    if (this.#reason !== undefined) destroy(this.#reason)
  }

  get isCancelled(): boolean {
    return this.#reason !== undefined
  }

  cancel(reason: Error): void {
    this.#reason = reason
    this.#destroy?.(reason)
  }
}

/**
 * The error for a connection that failed before any response arrived. If `reusedSocket` is true, the server may only
 * have closed an idle keep-alive connection.
 */
export class ConnectionFailure extends Error {
  readonly reusedSocket: boolean
  constructor(cause: unknown, reusedSocket: boolean) {
    super('connection failed', { cause })
    this.reusedSocket = reusedSocket
  }
}

export class ResponseTooLarge extends Error {
  constructor(maxBytes: number) {
    super(`the response is larger than ${maxBytes} bytes`)
  }
}

interface Limits {
  /** The request's name, for messages. */
  readonly name: string
  readonly timeoutMs: number
  /** If true, the timeout starts again whenever data has arrived during it, so that a long response can finish. */
  readonly isExtended: boolean
  readonly onData: () => void
  readonly signal?: AbortSignal | undefined
}

/**
 * Runs `exchange`, and cancels it when the timeout passes or the signal aborts.
 * @throws KubeError with the code `Timeout`, `TooLarge` or `Unreachable` if the request fails, or the signal's reason
 * if it is aborted.
 */
export async function underDeadline<R>(
  { name, timeoutMs, signal, isExtended, onData }: Limits,
  exchange: (cancellation: Cancellation) => Promise<R>,
): Promise<R> {
  signal?.throwIfAborted()
  let late = false
  let hasProgressed = false
  const cancellation = new Cancellation(() => {
    hasProgressed = true
    onData()
  })
  const expire = (): void => {
    late = !isExtended || !hasProgressed
    hasProgressed = false
    if (late) cancellation.cancel(new Error('no answer in time'))
    else cancelTimer = systemClock.setTimer(timeoutMs, expire)
  }
  let cancelTimer = systemClock.setTimer(timeoutMs, expire)
  const abort = (): void => cancellation.cancel(new Error('aborted'))
  signal?.addEventListener('abort', abort, { once: true })
  try {
    return await exchange(cancellation)
  } catch (error) {
    signal?.throwIfAborted()
    if (error instanceof ResponseTooLarge) throw new KubeError('TooLarge', `${name}: ${error.message}`)
    const cause = error instanceof ConnectionFailure ? error.cause : error
    if (late) throw new KubeError('Timeout', `${name}: no answer within ${timeoutMs} ms`, {}, cause)
    throw unreachable(name, cause)
  } finally {
    cancelTimer()
    signal?.removeEventListener('abort', abort)
  }
}

/**
 * Calls `send`, and repeats a read that failed on a reused connection, which the server may have closed while it was
 * idle. A write is never resent, because it may have been applied. A cancelled request also looks like a broken
 * connection, and is not resent because that would loop forever.
 */
export async function sendAgain<R>(
  send: () => Promise<R>,
  { isRead, cancellation }: { readonly isRead: boolean; readonly cancellation: Cancellation },
): Promise<R> {
  for (;;) {
    try {
      return await send()
    } catch (error) {
      const wasIdle = error instanceof ConnectionFailure && error.reusedSocket
      if (!isRead || !wasIdle || cancellation.isCancelled) throw error
    }
  }
}
