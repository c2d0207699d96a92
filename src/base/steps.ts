/** Lets long work be written as a generator of steps, so that its caller can pause it between two steps. */

/**
 * A generator whose caller may pause it at each `yield`, and must pause it when it yields a promise, as `awaited` does.
 * Data that it read before a pause may have changed afterwards.
 */
export type Steps<T = void> = Generator<Wait | undefined, T>

/** A promise that resolves when paused steps can continue. It never rejects. */
type Wait = Promise<unknown>

/** Runs at least one step, and continues until the steps finish, yield a promise to wait for, or `isOver` returns true. */
export function advance<T>(steps: Steps<T>, isOver: () => boolean): IteratorResult<Wait | undefined, T> {
  for (;;) {
    const step = steps.next()
    if (step.done === true || step.value !== undefined || isOver()) return step
  }
}

/** Runs all steps synchronously, without yielding to the event loop. Throws if a step waits for a promise. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
    if (step.value !== undefined) throw new Error('steps that wait cannot run at once')
  }
}

/** Returns `result` after a point at which the caller may pause. Use it as `const result = yield* step(work())`. */
export function* step<T>(result: T): Steps<T> {
  yield
  return result
}

/** Waits for a promise: `const result = yield* awaited(promise)`. */
export function* awaited<T>(promise: Promise<T>): Steps<T> {
  let settled: (() => T) | undefined
  yield promise.then(
    (value) => {
      settled = () => value
    },
    (error: unknown) => {
      settled = () => {
        throw error
      }
    },
  )
  if (settled === undefined) throw new Error('steps went on before the end of their wait')
  return settled()
}

export function* mapInSteps<Item, Result>(items: Iterable<Item>, map: (item: Item) => Result): Steps<Result[]> {
  const results: Result[] = []
  for (const item of items) {
    results.push(map(item))
    yield
  }
  return results
}
