/**
 * Limits the number of concurrent Helm processes, each of which counts against the operator's memory. A free slot goes
 * to the pool template with the fewest running processes. A process that waits for a hook keeps its slot for minutes,
 * so if all slots are taken like that, a template without a slot gets an extra one.
 */
import type { Clock } from '../../../../kube/clock.ts'

const SLOTS = 4
/** A process that has run for this long is taken to be waiting rather than working. */
const WAITING_AFTER_MS = 10_000

export type WithSlot = <T>(template: string, signal: AbortSignal, use: () => Promise<T>) => Promise<T>

interface Turn {
  readonly template: string
  readonly start: () => void
  startedAt?: number
}

export function createSlots(clock: Clock): WithSlot {
  const waiting = new Set<Turn>()
  const running = new Set<Turn>()
  const heldBy = ({ template }: Turn): number => [...running].filter((turn) => turn.template === template).length
  let cancelTimer: (() => void) | undefined

  function grant(): void {
    cancelTimer?.()
    const [next] = [...waiting].sort((left, right) => heldBy(left) - heldBy(right))
    const isFull = running.size >= SLOTS
    if (next === undefined || (isFull && heldBy(next) > 0)) return
    const now = clock.monotonic()
    const extraInMs = Math.max(...[...running].map(({ startedAt = now }) => startedAt)) + WAITING_AFTER_MS - now
    if (isFull && extraInMs > 0) {
      cancelTimer = clock.setTimer(extraInMs, grant)
      return
    }
    waiting.delete(next)
    running.add(Object.assign(next, { startedAt: now }))
    next.start()
    grant()
  }

  return async (template, signal, use) => {
    signal.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const turn: Turn = { template, start: resolve }
    const abort = (): void => reject(signal.reason)
    signal.addEventListener('abort', abort)
    waiting.add(turn)
    grant()
    try {
      await promise
      return await use()
    } finally {
      signal.removeEventListener('abort', abort)
      waiting.delete(turn)
      running.delete(turn)
      grant()
    }
  }
}
