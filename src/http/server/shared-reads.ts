/** Lets requests share an answer that is costly to compute, so that many open web pages do not slow down lease requests. */
import type { RouteDeps } from './route-deps.ts'

/** An answer with more items than this is reused for `REUSE_MS`. A smaller one is shared only while it is being computed. */
const LARGE = 500
const REUSE_MS = 10_000

export function shareReads<T>(
  { deps, closing }: Pick<RouteDeps, 'deps' | 'closing'>,
  sizeOf: (answer: T) => number,
): (key: string, read: () => Promise<T>) => Promise<T> {
  const answers = new Map<string, Promise<T>>()
  return (key, read) => {
    const known = answers.get(key)
    if (known !== undefined) return known
    const answer = read()
    const forget = (): boolean => answers.delete(key)
    answers.set(key, answer)
    answer
      .then((value) => (sizeOf(value) > LARGE ? deps.clock.after(REUSE_MS, closing) : undefined))
      .then(forget, forget)
    return answer
  }
}
