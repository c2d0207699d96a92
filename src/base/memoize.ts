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
