/** Starts components in order and stops them in reverse order. */

type Stop = () => unknown

/** Registers cleanup functions. They run in the given order, and before any that were registered by an earlier call. */
export type OnStop = (...stops: Stop[]) => void

/** Calls `run`, and then every cleanup function that it registered with `onStop`, even if `run` or another cleanup has failed. */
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
