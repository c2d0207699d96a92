/**
 * A work queue that runs one task for each queued key, in short time slices so that requests are not delayed. Long
 * tasks alternate with the others, and a task that awaits a promise blocks none of them. A task that admission refuses
 * is retried with a backoff.
 */

import { advance, type Steps } from '../../../base/steps.ts'
import { ApiError } from '../errors.ts'
import { StaleEntryError } from '../store/store.ts'
import { startTurn } from '../turns.ts'

const FIRST_RETRY_MS = 50
const MAX_RETRY_MS = 10_000
/**
 * The maximum number of tasks that may await a promise at once. This limits the concurrent calls to an admission
 * webhook `[k8s --concurrent-gc-syncs]`.
 */
const MAX_WAITING = 20

export class TaskQueue {
  readonly #work: (key: string) => Steps
  readonly #onError: (error: unknown, key: string) => void
  /** Tasks in round-robin order. The value is undefined until the task first runs. */
  readonly #tasks = new Map<string, Steps | undefined>()
  readonly #waiting = new Set<string>()
  /** Keys that were added again while their task was running. */
  readonly #dirty = new Set<string>()
  readonly #retries = new Map<string, { readonly delayMs: number; readonly timer: NodeJS.Timeout }>()
  #scheduled: NodeJS.Immediate | undefined
  #stopped = false

  constructor(work: (key: string) => Steps, onError: (error: unknown, key: string) => void) {
    this.#work = work
    this.#onError = onError
  }

  add(key: string): void {
    if (this.#stopped) return
    if (this.#tasks.get(key) === undefined && !this.#waiting.has(key)) this.#tasks.set(key, undefined)
    else this.#dirty.add(key)
    this.#schedule()
  }

  stop(): void {
    this.#stopped = true
    this.#tasks.clear()
    clearImmediate(this.#scheduled)
    for (const { timer } of this.#retries.values()) clearTimeout(timer)
  }

  #schedule(): void {
    if (this.#tasks.size > 0 && this.#waiting.size < MAX_WAITING && !this.#stopped)
      this.#scheduled ??= setImmediate(() => this.#run())
  }

  #run(): void {
    this.#scheduled = undefined
    const isOver = startTurn()
    for (const [key, steps = this.#work(key)] of this.#tasks) {
      this.#tasks.set(key, steps)
      const step = this.#advance(key, steps, isOver)
      this.#tasks.delete(key)
      if (step.done !== true) this.#pause(key, steps, step.value)
      else if (this.#dirty.delete(key)) this.add(key)
      if (isOver() || this.#waiting.size >= MAX_WAITING) break
    }
    this.#schedule()
  }

  #pause(key: string, steps: Steps, wait: Promise<unknown> | undefined): void {
    if (wait === undefined) {
      this.#tasks.set(key, steps)
      return
    }
    this.#waiting.add(key)
    const resume = (): void => {
      this.#waiting.delete(key)
      this.#tasks.set(key, steps)
      this.#schedule()
    }
    wait.then(resume, resume)
  }

  #advance(key: string, steps: Steps, isOver: () => boolean): ReturnType<Steps['next']> {
    try {
      const step = advance(steps, isOver)
      if (step.done === true) this.#retries.delete(key)
      return step
    } catch (error) {
      if (error instanceof StaleEntryError) this.#dirty.add(key)
      else if (error instanceof ApiError) this.#retryLater(key)
      else this.#onError(error, key)
      return { done: true, value: undefined }
    }
  }

  #retryLater(key: string): void {
    const last = this.#retries.get(key)
    clearTimeout(last?.timer)
    const delayMs = last === undefined ? FIRST_RETRY_MS : Math.min(2 * last.delayMs, MAX_RETRY_MS)
    this.#retries.set(key, { delayMs, timer: setTimeout(() => this.add(key), delayMs).unref() })
  }
}
