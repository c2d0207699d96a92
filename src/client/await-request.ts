/** Waits for a request that this client has promised to wait for. Kobe ends such a request if its client is silent for a minute. */
import type { KobeApi } from './api.ts'
import { LATE_RELEASE_OPTIONS } from './end-lease.ts'
import { isNotFound, KobeError } from './errors.ts'
import { countDown } from './retry.ts'
import { type UsableLease, type WaitOptions, waitForLease } from './wait-for-lease.ts'

/** Kobe deletes a request five minutes after it has ended it, so a client that was away for longer no longer learns why. */
const FORGOTTEN_AFTER_MS = 300_000

interface AwaitOptions extends WaitOptions {
  /** Sends the request again, and returns the ID of the new lease. `notice` tells the user why. */
  askAgain(notice: KobeError): Promise<string>
}

/**
 * Waits like `waitForLease`. If the request has ended for this client's silence, as after the machine was suspended, it
 * asks again and waits for the new lease.
 */
export async function awaitRequest(api: KobeApi, first: string, options: AwaitOptions): Promise<UsableLease> {
  const leftMs = countDown(options.timeoutMs, api.clock)
  for (let id = first; ;) {
    // This is the wall clock, because a monotonic clock stands still while the machine is suspended.
    let answeredAt = Date.now()
    const onWaiting: WaitOptions['onWaiting'] = (lease) => {
      answeredAt = Date.now()
      return options.onWaiting?.(lease)
    }
    try {
      return await waitForLease(api, id, { ...options, timeoutMs: leftMs(), onWaiting })
    } catch (error) {
      if (!hasEndedForSilence(error, Date.now() - answeredAt) || leftMs() === 0) throw error
      const notice = `${id} has left the queue, because Kobe did not hear from this client for a minute; asking again`
      id = await options.askAgain(new KobeError('ended', notice, { reason: 'ClientSilent' }))
    }
  }
}

const hasEndedForSilence = (error: unknown, awayMs: number): boolean =>
  error instanceof KobeError &&
  ((error.code === 'ended' && error.reason === 'ClientSilent') || (isNotFound(error) && awayMs > FORGOTTEN_AFTER_MS))

/**
 * Leaves a request in the queue after its client has stopped waiting on purpose. Returns the wait's `timeout` error,
 * with advice that says how long the request stays.
 */
export async function leaveInQueue(api: KobeApi, id: string, timeout: KobeError): Promise<KobeError> {
  try {
    await api.call('stopWaiting', { params: { id } }, LATE_RELEASE_OPTIONS)
    const fix = `it stays in the queue: \`kobe wait lease ${id}\` resumes waiting, and \`kobe release ${id}\` cancels it. Kobe takes its cluster back if nobody fetches that within ten minutes`
    return new KobeError('timeout', timeout.message, { ...timeout, fix, cause: timeout })
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    const fix = `the request could not be left in the queue (${error.message}), so it ends in a minute unless \`kobe wait lease ${id}\` resumes waiting`
    return new KobeError('timeout', timeout.message, { ...timeout, fix, cause: timeout })
  }
}
