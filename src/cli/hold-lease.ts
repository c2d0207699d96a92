/** `kobe lease --keepalive`: heartbeats and extensions until Ctrl-C, then the lease is released. */
import { once } from 'node:events'
import { parseDuration } from '../api/duration.ts'
import type { KobeApi } from '../client/api.ts'
import type { KobeError } from '../client/errors.ts'
import { keepAlive } from '../client/keep-alive.ts'
import { extensionOf, releaseLease } from '../client/lease-cluster.ts'
import type { UsableLease } from '../client/wait-for-lease.ts'
import { watchLease } from '../client/watch-lease.ts'
import type { CommandContext } from './define-command.ts'
import { errorLines } from './handle-error.ts'
import { interruptCode } from './interrupt.ts'
import { cleanUp, filesOf } from './lease-files.ts'
import { EXIT } from './user-error.ts'

export interface HeldLease {
  readonly lease: UsableLease
  readonly idleTimeout: string | undefined
}

/** Returns the exit code for the signal, or `unavailable` if the lease ended first. */
export async function holdLease(
  context: CommandContext,
  api: KobeApi,
  { lease, idleTimeout }: HeldLease,
): Promise<number> {
  const { output, signal } = context
  output.hint(`holding ${lease.id}; Ctrl-C releases it`)
  const onTrouble = (error: KobeError) => output.note(errorLines(error))
  const watch = watchLease(api, lease, { onTrouble, onEnded: onTrouble })
  const alive = keepAlive(api, {
    id: lease.id,
    idleTimeoutMs: parseDuration(idleTimeout ?? ''),
    ...extensionOf(lease, { pool: lease.profile, onTrouble, onEnded: watch.end }),
    onExtended: (expiresAt) => output.hint(`${lease.id} now expires ${expiresAt}`),
  })
  await firstAbort([signal, watch.signal])
  watch.stop()
  await alive.stop()
  if (!watch.signal.aborted) {
    await releaseLease(api, lease.id)
    output.hint(`${lease.id} released`)
  }
  await cleanUp(context, filesOf(context, api, [lease.id]))
  return watch.signal.aborted ? EXIT.unavailable : interruptCode(signal)
}

/** Also keeps the process alive, because the heartbeat timers are unref'd. */
async function firstAbort(signals: readonly AbortSignal[]): Promise<void> {
  if (signals.some(({ aborted }) => aborted)) return
  const hold = setInterval(() => undefined, 2 ** 30)
  await Promise.race(signals.map((signal) => once(signal, 'abort')))
  clearInterval(hold)
}
