/** A queue that runs tasks with the same key one after another, and tasks with different keys concurrently. */
export interface KeyedQueue {
  run<T>(key: string, task: () => Promise<T>): Promise<T>
  /** Returns the keys that have unfinished tasks. */
  busyKeys(): string[]
  /** Resolves when all tasks have finished, whether they succeeded or failed. */
  idle(): Promise<void>
}

export function createKeyedQueue(): KeyedQueue {
  const last = new Map<string, Promise<unknown>>()
  return {
    run<T>(key: string, task: () => Promise<T>): Promise<T> {
      const previous = last.get(key) ?? Promise.resolve()
      const result = previous.then(task, task)
      last.set(key, result)
      const forget = () => {
        if (last.get(key) === result) last.delete(key)
      }
      result.then(forget, forget)
      return result
    },
    busyKeys: () => [...last.keys()],
    async idle() {
      // biome-ignore lint/plugin: the queue only orders the promises of its callers, and does no I/O itself.
      while (last.size > 0) await Promise.allSettled(last.values())
    },
  }
}
