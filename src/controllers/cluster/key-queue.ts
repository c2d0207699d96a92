/** Runs the work for one key in the order of its arrival, one at a time. */
export interface KeyQueue {
  inTurn<R>(key: string, act: () => Promise<R>): Promise<R>
  /** The keys that have unfinished work. */
  busy(): string[]
}

export function createKeyQueue(): KeyQueue {
  const last = new Map<string, Promise<unknown>>()
  return {
    busy: () => [...last.keys()],
    inTurn(key, act) {
      const turn = (last.get(key) ?? Promise.resolve()).then(act)
      const finish = (): boolean => last.get(key) === settled && last.delete(key)
      const settled = turn.then(finish, finish)
      last.set(key, settled)
      return turn
    },
  }
}
