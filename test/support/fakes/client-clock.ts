/** A clock for `kobe/client` and the CLI. Sleeps that a caller awaits return at once. Background timers fire only on `advance`. */
import type { Clock } from '../../../src/client/retry.ts'

export class ClientClock implements Clock {
  #now = 0
  #timer: { readonly dueAt: number; readonly fire: () => void } | undefined
  #onTimer: (() => void) | undefined

  now(): number {
    return this.#now
  }

  async pause(ms: number, { signal, ref = true }: Parameters<Clock['pause']>[1]): Promise<void> {
    signal?.throwIfAborted()
    if (ref) this.#now += ms
    else await this.#background(ms, signal)
  }

  /** Fires the background timer each time that it is due within `ms`, and waits until its owner sets the next or stops. */
  async advance(ms: number): Promise<void> {
    const until = this.#now + ms
    while (this.#timer !== undefined && this.#timer.dueAt <= until) {
      const { dueAt, fire } = this.#timer
      this.#now = Math.max(this.#now, dueAt)
      await new Promise<void>((resolve) => {
        this.#onTimer = resolve
        fire()
      })
    }
    this.#now = Math.max(this.#now, until)
  }

  #background(ms: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((fire, reject) => {
      const set = (timer: { dueAt: number; fire: () => void } | undefined) => {
        this.#timer = timer
        this.#onTimer?.()
      }
      set({ dueAt: this.#now + ms, fire })
      signal?.addEventListener('abort', () => {
        set(undefined)
        reject(signal.reason)
      })
    })
  }
}
