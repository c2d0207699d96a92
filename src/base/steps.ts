/** Long work in steps, between which its caller can pause it. */

/** Work that may be paused at each `yield`, and must be paused at `awaited`. What it read before a pause may have changed after it. */
export type Steps<T = void> = Generator<Wait | undefined, T>

/** Resolves when the steps can go on. It never rejects. */
type Wait = Promise<unknown>

/** Runs at least one step, and more until they end or wait, or the turn is over. */
export function advance<T>(steps: Steps<T>, isOver: () => boolean): IteratorResult<Wait | undefined, T> {
  for (;;) {
    const step = steps.next()
    if (step.done === true || step.value !== undefined || isOver()) return step
  }
}

/** Runs all steps synchronously, without yielding to the event loop. They must not wait. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
    if (step.value !== undefined) throw new Error('steps that wait cannot run at once')
  }
}

/** Ends a step: `const result = yield* step(work())`. */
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
