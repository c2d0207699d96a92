export interface Memoized<Key, Result> {
  (key: Key): Result
  /** Stores the result for `key` without computing it, for a caller that can get the same result more cheaply. */
  supply(key: Key, result: Result): void
}

/**
 * Returns a function that calls `compute` once for each object, and caches the result for as long as the object lives.
 * The object must not change afterwards.
 */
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

/**
 * Returns a function that calls `compute` once for each pair of arguments, and caches the result for as long as the
 * first argument lives.
 */
export function memoizePair<Owner extends object, Key, Result>(compute: (owner: Owner, key: Key) => Result) {
  const resultsOf = memoize((_owner: Owner) => new Map<Key, Result>())
  return (owner: Owner, key: Key): Result => {
    const results = resultsOf(owner)
    if (!results.has(key)) results.set(key, compute(owner, key))
    return results.get(key) as Result
  }
}

/**
 * Like `memoize`, but also reuses the last result for a key that has the same `anchorOf` and is equal to the last such key. The result
 * lives for as long as that anchor.
 */
export function memoizeEqual<Key extends object, Result extends object>(
  anchorOf: (key: Key) => object,
  isEqual: (a: Key, b: Key) => boolean,
  compute: (key: Key) => Result,
): Memoized<Key, Result> {
  const lasts = new WeakMap<object, { readonly key: Key; readonly result: Result }>()
  return memoize((key: Key) => {
    const last = lasts.get(anchorOf(key))
    if (last !== undefined && isEqual(last.key, key)) return last.result
    const result = compute(key)
    lasts.set(anchorOf(key), { key, result })
    return result
  })
}
