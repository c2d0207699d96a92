/** Informers retry forever, so the operator's startup needs a way to stop waiting for them. */
import { ConfigError } from '../config.ts'
import type { Clock } from '../kube/clock.ts'
import { unsyncedCaches } from './caches.ts'

export interface StartLimits {
  /** Cancels the startup. It has no effect once the operator has started. */
  readonly signal?: AbortSignal
  /** The timeout for the initial cache sync. Default: none; `/readyz` reports the caches that have not synced. */
  readonly cacheTimeoutMs?: number
  readonly clock: Clock
}

/** @throws the reason of the signal; ConfigError at the timeout */
export async function waitForCaches(
  synced: Promise<unknown>,
  caches: Parameters<typeof unsyncedCaches>[0],
  { signal, cacheTimeoutMs, clock }: StartLimits,
): Promise<void> {
  signal?.throwIfAborted()
  const over = new AbortController()
  const aborted = new Promise((resolve) => signal?.addEventListener('abort', resolve, { signal: over.signal }))
  const timedOut = cacheTimeoutMs === undefined ? [] : [clock.after(cacheTimeoutMs, over.signal)]
  await Promise.race([synced, aborted, ...timedOut]).finally(() => over.abort())
  signal?.throwIfAborted()
  const waiting = unsyncedCaches(caches)
  if (waiting === undefined) return
  throw new ConfigError(
    `the operator timed out ${waiting}: the host API does not list them. The operator's log has its answers`,
  )
}
