/** Runs one request under a deadline and an abort signal. */
import { systemClock } from '../clock.ts'
import { KubeError } from '../errors.ts'
import { unreachable } from './response-error.ts'

/** A lightweight substitute for a per-request AbortSignal, which would be a large share of the request's cost. */
export class Cancellation {
  #destroy: ((reason: Error) => void) | undefined
  #reason: Error | undefined
  /** The transport calls it for each part of a response. */
  readonly onData: () => void

  constructor(onData: () => void) {
    this.onData = onData
  }

  /** Replaces any earlier callback. Runs immediately if already cancelled. */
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

/** The connection failed before a response. If it was reused, the server may just have closed it while idle. */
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
  /** The deadline is extended for as long as data arrives. */
  readonly isExtended: boolean
  readonly onData: () => void
  readonly signal?: AbortSignal | undefined
}

/** @throws KubeError `Timeout`, `TooLarge` or `Unreachable`, or the reason of the signal. */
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
 * Only reads are resent, because a write may have been applied. A cancelled request also looks like a broken connection, and
 * resending it would loop forever.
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
