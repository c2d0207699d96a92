/** How a running `kobe up` stops: what it waits for, what it names, and what it records for the commands that come after it. */
import { once } from 'node:events'
import { systemClock } from '../../../kube/clock.ts'
import type { RunningOperator } from '../../../operator/operator.ts'
import { interruptCode } from '../../interrupt.ts'
import { describeLeases, isInMemory, listHeldLeases, withHost } from '../../local-kobe/held-leases.ts'
import { cachedNodeWork, describeStop, followNodeWork } from '../../local-kobe/node-work.ts'
import { readSettings, writeSettings } from '../../local-kobe/settings.ts'
import type { UpContext } from '../../local-kobe/up-options.ts'
import { EXIT } from '../../user-error.ts'

/** npm forwards a Ctrl-C that this process has also received from the terminal. */
const DUPLICATE_SIGNAL_MS = 500

/** Resolves when Kobe is to stop, and rejects if the operator fails. */
export async function untilStopped({ context, options }: UpContext, { caches, done }: RunningOperator): Promise<void> {
  const { signal, output } = context
  if (!signal.aborted) await Promise.race([once(signal, 'abort'), done])
  const work = cachedNodeWork(caches)
  const lines = describeStop(work, options.memory && options.hostKubeconfig === undefined)
  if (lines.length > 0) output.note(lines)
  if (work.operations.length === 0 || context.ask === undefined || interruptCode(signal) !== EXIT.interrupted) return
  output.note('Kobe keeps running until that work has ended. To stop now, press Ctrl-C again.')
  const { promise, resolve } = Promise.withResolvers<void>()
  const askedAt = systemClock.monotonic()
  const stopListening = context.onSignal((name) => {
    if (name !== 'SIGINT' || systemClock.monotonic() - askedAt > DUPLICATE_SIGNAL_MS) resolve()
  })
  const stopFollowing = followNodeWork(caches, ({ operations }) => {
    if (operations.length === 0) resolve()
  })
  await Promise.race([promise, done]).finally(stopFollowing)
  // The duplicate of this signal must not count as the third, which skips the cleanup.
  systemClock.setTimer(DUPLICATE_SIGNAL_MS, stopListening)
}

/** Keeps the record up to date until the returned function is called. */
export function recordNodeWork({ dir, log }: UpContext, { caches }: RunningOperator): () => void {
  return followNodeWork(caches, (nodeWork) => {
    try {
      writeSettings(dir.settingsFile, { ...readSettings(dir.settingsFile), nodeWork })
    } catch (err) {
      log.warn({ err }, 'the unfinished node operations cannot be recorded')
    }
  })
}

export async function recordLeases({ dir, options, context }: UpContext): Promise<void> {
  const leases = (await withHost(dir, (client) => listHeldLeases(client, options.namespace))) ?? []
  const lost = leases.filter(isInMemory)
  if (lost.length > 0)
    context.output.note(
      describeLeases(lost, (count) => `This stop destroys the clusters of ${count}, which are in memory`),
    )
  writeSettings(dir.settingsFile, {
    ...readSettings(dir.settingsFile),
    leases: leases.filter((lease) => !isInMemory(lease)),
  })
}
