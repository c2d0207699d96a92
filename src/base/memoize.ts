export interface Memoized<Key, Result> {
  (key: Key): Result
  /** Supplies the result, for a caller that has a cheaper way to the same one. */
  supply(key: Key, result: Result): void
}

/** Computes the result once for each object, and keeps it for as long as that object lives. The object must not change. */
export function memoize<Key extends object, Result extends object | string | boolean>(
  compute: (key: Key) => Result,
): Memoized<Key, Result> {
  const results = new WeakMap<Key, Result>()
  const resultOf = (key: Key): Result => {
    const known = results.get(key)
    if (known !== undefined) return known
    const result = compute(key)
    results.set(key, result)
    return result
  }
  resultOf.supply = (key: Key, result: Result): void => {
    results.set(key, result)
  }
  return resultOf
}

/** Computes the result once for each pair of arguments, and keeps it for as long as the first one lives. */
export function memoizePair<Owner extends object, Key, Result>(compute: (owner: Owner, key: Key) => Result) {
  const resultsOf = memoize((_owner: Owner) => new Map<Key, Result>())
  return (owner: Owner, key: Key): Result => {
    const results = resultsOf(owner)
    if (!results.has(key)) results.set(key, compute(owner, key))
    return results.get(key) as Result
  }
}
