/**
 * Serializes equal values to equal text: it sorts object keys, drops `undefined` members and writes numbers in their
 * shortest form. A pool's spec hash is computed from this text, so reordering the keys of a manifest never changes the
 * hash. Lists are not sorted, because their order is meaningful.
 */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(sorted(value)) ?? 'null'
}

/** Returns a deep copy in which the keys of every object are sorted. */
export function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => (item === undefined ? null : sorted(item)))
  if (value === null || typeof value !== 'object') return stable(value)
  const entries = Object.entries(value).filter(([, member]) => member !== undefined)
  entries.sort(([left], [right]) => (left < right ? -1 : 1))
  // JavaScript moves integer-like keys to the front despite the sort. That is harmless, because the order is still deterministic.
  return Object.fromEntries(entries.map(([key, member]) => [key, sorted(member)]))
}

/**
 * Normalizes a primitive value. It turns -0 into 0. It turns NaN, Infinity and bigints into strings, because
 * `JSON.stringify` would write the first two as `null` and reject a bigint.
 */
function stable(value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString()
  if (typeof value !== 'number') return value
  if (!Number.isFinite(value)) return String(value)
  return value === 0 ? 0 : value
}
