/** Implements `kobe lease --keepalive`, which sends heartbeats and extends the lease until Ctrl-C, and then releases it. */
import { once } from 'node:events'
import { parseDuration } from '../../../api/duration.ts'
import type { KobeApi } from '../../../client/api.ts'
import { credentialWarning } from '../../../client/credential-expiry.ts'
import { releaseAfterForks } from '../../../client/end-lease.ts'
import type { KobeError } from '../../../client/errors.ts'
import { DEFAULT_IDLE_TIMEOUT, keepAlive } from '../../../client/keep-alive.ts'
import type { UsableLease } from '../../../client/wait-for-lease.ts'
import type { CommandContext } from '../../define-command.ts'
import { errorLines } from '../../handle-error.ts'
import { interruptCode } from '../../interrupt.ts'
import { cleanUp, filesOf } from '../../leases/lease-files.ts'
import { EXIT } from '../../user-error.ts'

/**
 * Keeps the lease alive until a signal arrives, and then releases it. Returns the exit code for that signal, or
 * `EXIT.unavailable` if the lease ended first.
 */
export async function holdLease(
  context: CommandContext,
  api: KobeApi,
  lease: UsableLease,
  idleTimeout = DEFAULT_IDLE_TIMEOUT,
): Promise<number> {
  const { output, signal } = context
  output.hint(`holding ${lease.id}; Ctrl-C releases it`)
  const onTrouble = (error: KobeError) => output.note(errorLines(error))
  const expiring = credentialWarning(api.target, lease)
  if (expiring !== undefined) onTrouble(expiring)
  const alive = keepAlive(api, lease, {
    idleTimeoutMs: parseDuration(idleTimeout) ?? Number.POSITIVE_INFINITY,
    onTrouble,
    onEnded: onTrouble,
    onExtended: (expiresAt) => output.hint(`${lease.id} now expires ${expiresAt}`),
  })
  await firstAbort([signal, alive.signal])
  alive.stop()
  if (!alive.signal.aborted) {
    await releaseAfterForks(api, lease.id)
    output.hint(`${lease.id} released`)
  }
  await cleanUp(context, filesOf(context, api, [lease.id]))
  return alive.signal.aborted ? EXIT.unavailable : interruptCode(signal)
}

/**
 * Resolves when any of the signals is aborted. An idle timer keeps the process alive meanwhile, because the heartbeat
 * timers are unref'd.
 */
async function firstAbort(signals: readonly AbortSignal[]): Promise<void> {
  if (signals.some(({ aborted }) => aborted)) return
  const hold = setInterval(() => undefined, 2 ** 30)
  await Promise.race(signals.map((signal) => once(signal, 'abort')))
  clearInterval(hold)
}
