/** Limits how long the operator's startup waits for its caches. The informers themselves retry forever. */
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

/**
 * Waits until the caches have synced.
 * @throws the signal's reason if it aborts, or ConfigError if `cacheTimeoutMs` passes first
 */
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
