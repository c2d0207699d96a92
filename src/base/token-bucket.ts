/** Limits rates with token buckets. In this file, `now` is a monotonic clock in milliseconds. */

interface Rate {
  readonly perSecond: number
  readonly burst: number
}

interface Bucket {
  readonly tokens: number
  readonly at: number
}

/**
 * Returns the bucket after it has been refilled up to the time `at` and one token has been taken. `tokens` is negative
 * if no token was available.
 */
function take({ perSecond, burst }: Rate, bucket: Bucket | undefined, at: number): Bucket {
  const refilled = bucket === undefined ? burst : bucket.tokens + ((at - bucket.at) / 1000) * perSecond
  return { tokens: Math.min(burst, refilled) - 1, at }
}

const waitMs = ({ perSecond }: Rate, { tokens }: Bucket): number => Math.max(0, (-tokens / perSecond) * 1000)

/**
 * Returns a function that paces work. Each call of it reserves a token, and returns how many milliseconds to wait
 * before using the token.
 */
export function createTokenBucket(perSecond: number, burst: number, now: () => number): () => number {
  const rate = { perSecond, burst }
  let bucket: Bucket | undefined
  return () => {
    bucket = take(rate, bucket, now())
    return waitMs(rate, bucket)
  }
}

/**
 * Returns a rate limiter with a separate bucket for each key. A call takes a token and returns 0, or takes nothing and
 * returns the milliseconds until a token is available. With more than `maxKeys` keys, the least recently used key is
 * forgotten, and starts again with a full bucket.
 */
export function createKeyedLimit(
  rate: Rate & { readonly maxKeys: number },
  now: () => number,
): (key: string) => number {
  // This Map serves as an LRU cache: it iterates in insertion order, and each use reinserts the key. `base/` avoids
  // packages such as lru-cache.
  const buckets = new Map<string, Bucket>()
  return (key) => {
    const before = buckets.get(key)
    const after = take(rate, before, now())
    buckets.delete(key)
    buckets.set(key, after.tokens < 0 && before !== undefined ? before : after)
    if (buckets.size > rate.maxKeys) buckets.delete(buckets.keys().next().value ?? key)
    return waitMs(rate, after)
  }
}
