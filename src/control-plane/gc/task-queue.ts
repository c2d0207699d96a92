/** Keys to work on, each once, in time slices so that requests are not held up. Long tasks take turns with the others. */
import { advance, type Steps, startTurn } from '../turns.ts'

export class TaskQueue {
  readonly #work: (key: string) => Steps
  readonly #onError: (error: unknown, key: string) => void
  /** Tasks in round-robin order. The value is undefined until the task first runs. */
  readonly #tasks = new Map<string, Steps | undefined>()
  /** Keys that were added again while their task was running. */
  readonly #dirty = new Set<string>()
  #scheduled: NodeJS.Immediate | undefined
  #stopped = false

  constructor(work: (key: string) => Steps, onError: (error: unknown, key: string) => void) {
    this.#work = work
    this.#onError = onError
  }

  add(key: string): void {
    if (this.#stopped) return
    if (this.#tasks.get(key) === undefined) this.#tasks.set(key, undefined)
    else this.#dirty.add(key)
    this.#scheduled ??= setImmediate(() => this.#run())
  }

  stop(): void {
    this.#stopped = true
    this.#tasks.clear()
    clearImmediate(this.#scheduled)
  }

  #run(): void {
    this.#scheduled = undefined
    const isOver = startTurn()
    for (const [key, steps = this.#work(key)] of this.#tasks) {
      this.#tasks.set(key, steps)
      const done = this.#advance(key, steps, isOver)
      this.#tasks.delete(key)
      if (!done) this.#tasks.set(key, steps)
      else if (this.#dirty.delete(key)) this.add(key)
      if (isOver()) break
    }
    if (this.#tasks.size > 0 && !this.#stopped) this.#scheduled ??= setImmediate(() => this.#run())
  }

  #advance(key: string, steps: Steps, isOver: () => boolean): boolean {
    try {
      return advance(steps, isOver).done === true
    } catch (error) {
      this.#onError(error, key)
      return true
    }
  }
}
