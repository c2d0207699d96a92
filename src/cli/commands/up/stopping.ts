/**
 * Handles the stop of a running `kobe up`: it waits for node operations, warns about what is lost, and records the
 * leases and operations for later commands.
 */
import { once } from 'node:events'
import { systemClock } from '../../../kube/clock.ts'
import type { RunningOperator } from '../../../operator/operator.ts'
import { interruptCode } from '../../interrupt.ts'
import { describeLeases, isInMemory, listHeldLeases, withHost } from '../../local-kobe/held-leases.ts'
import { cachedNodeWork, describeStop, followNodeWork } from '../../local-kobe/node-work.ts'
import { readSettings, writeSettings } from '../../local-kobe/settings.ts'
import type { UpContext } from '../../local-kobe/up-options.ts'
import { EXIT } from '../../user-error.ts'

/**
 * A second SIGINT within this time counts as the same Ctrl-C, because npm forwards the signal that this process has
 * also received from the terminal.
 */
const DUPLICATE_SIGNAL_MS = 500

/**
 * Resolves when Kobe should stop, and rejects if the operator fails. After a Ctrl-C on a terminal, it first waits for
 * running node operations to end, or for a second Ctrl-C.
 */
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
  // The signal listener stays a little longer, to swallow npm's duplicate of the second Ctrl-C. Without a listener,
  // that duplicate would end the process before the cleanup.
  systemClock.setTimer(DUPLICATE_SIGNAL_MS, stopListening)
}

/**
 * Writes the unfinished node operations and the registered clusters to the settings file whenever they change. Returns
 * a function that stops this.
 */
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
