/**
 * Divides a limit on concurrent requests among callers. A caller gets another slot only while it has fewer than are
 * still free. One caller can therefore take half of the slots, the next caller half of the rest, and so on, so a few
 * busy callers never lock the others out.
 */
export interface Shares {
  /** Takes a slot and returns the function that frees it. Returns undefined if the caller has used up its share. */
  take(caller: string): (() => void) | undefined
}

/** Creates a limit under which one caller can have at most `perCaller` slots, and all callers together twice as many. */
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
