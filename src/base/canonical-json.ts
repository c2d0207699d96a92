/**
 * Serializes equal values to equal text: it sorts object keys, drops `undefined` members and writes numbers in their shortest form.
 * The spec hash is taken over this text, so re-ordering a manifest never changes it. Lists keep their order: it has a meaning.
 */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(sorted(value)) ?? 'null'
}

/** Returns a copy in which the keys of every object are in order. */
export function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => (item === undefined ? null : sorted(item)))
  if (value === null || typeof value !== 'object') return stable(value)
  const entries = Object.entries(value).filter(([, member]) => member !== undefined)
  entries.sort(([left], [right]) => (left < right ? -1 : 1))
  // JavaScript moves integer-like keys to the front, which is also a stable order.
  return Object.fromEntries(entries.map(([key, member]) => [key, sorted(member)]))
}

/** Writes -0 as 0, and a number that JSON cannot represent as text, so that it differs from `null`. */
function stable(value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString()
  if (typeof value !== 'number') return value
  if (!Number.isFinite(value)) return String(value)
  return value === 0 ? 0 : value
}
