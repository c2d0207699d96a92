/**
 * A limit that callers share. A caller gets another place only while it holds fewer than are still free. Alone it can take half
 * of them, the next caller half of the rest, and so on, so a few busy callers never lock the others out.
 */
export interface Shares {
  /** Returns the function that frees the place, or undefined if the caller has used up its share. */
  take(caller: string): (() => void) | undefined
}

/** `perCaller` is the most that one caller can hold; all callers together can hold twice as many. */
export function createShares(perCaller: number): Shares {
  const held = new Map<string, number>()
  let free = 2 * perCaller
  const add = (caller: string, places: number): void => {
    const now = (held.get(caller) ?? 0) + places
    if (now === 0) held.delete(caller)
    else held.set(caller, now)
    free -= places
  }
  return {
    take(caller) {
      if ((held.get(caller) ?? 0) >= free) return undefined
      add(caller, 1)
      let freed = false
      return () => {
        if (!freed) add(caller, -1)
        freed = true
      }
    },
  }
}
