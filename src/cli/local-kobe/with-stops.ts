/** Starts components in order and stops them in reverse order. */

type Stop = () => unknown

/** Registers functions that run in the given order, and before those that were registered earlier. */
export type OnStop = (...stops: Stop[]) => void

/** Calls `run`, and then every stop that it registered, even after `run` or another stop has failed. */
export async function withStops<T>(run: (onStop: OnStop) => Promise<T>): Promise<T> {
  const stops: Stop[] = []
  try {
    return await run((...next) => stops.unshift(...next))
  } finally {
    await stopAll(stops)
  }
}

async function stopAll([stop, ...rest]: readonly Stop[]): Promise<void> {
  if (stop === undefined) return
  try {
    await stop()
  } finally {
    await stopAll(rest)
  }
}
