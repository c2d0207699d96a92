/** `kobe lease --keepalive`: heartbeats and extensions until Ctrl-C, then the lease is released. */
import { parseDuration } from '../api/duration.ts'
import type { KobeApi } from '../client/api.ts'
import type { KobeError } from '../client/errors.ts'
import { keepAlive } from '../client/keep-alive.ts'
import { extensionOf, releaseLease } from '../client/lease-cluster.ts'
import type { UsableLease } from '../client/wait-for-lease.ts'
import type { CommandContext } from './define-command.ts'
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
  let onEnded: ((error: KobeError) => void) | undefined
  // Not Promise.withResolvers: client commands run on Node 20.
  const ended = new Promise<KobeError>((resolve) => {
    onEnded = resolve
  })
  const alive = keepAlive(api, {
    id: lease.id,
    idleTimeoutMs: parseDuration(idleTimeout ?? ''),
    ...extensionOf(lease, {
      pool: lease.profile,
      onTrouble: (error) => output.note(`${lease.id}: ${error.message}`),
      onEnded,
    }),
    onExtended: (expiresAt) => output.hint(`${lease.id} now expires ${expiresAt}`),
  })
  const over = await Promise.race([ended, aborted(signal)])
  await alive.stop()
  if (over === undefined) {
    await releaseLease(api, lease.id)
    output.hint(`${lease.id} released`)
  } else {
    output.note(`${lease.id} ended: ${over.message}`)
  }
  await cleanUp(context, filesOf(context, api, [lease.id]))
  return over === undefined ? interruptCode(signal) : EXIT.unavailable
}

/** Also keeps the process alive, because the heartbeat timers are unref'd. */
function aborted(signal: AbortSignal): Promise<undefined> {
  if (signal.aborted) return Promise.resolve(undefined)
  const hold = setInterval(() => undefined, 2 ** 30)
  return new Promise((resolve) => {
    signal.addEventListener('abort', () => {
      clearInterval(hold)
      resolve(undefined)
    })
  })
}
