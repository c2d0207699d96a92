/** Token buckets. `now` is a monotonic clock in milliseconds. */

interface Rate {
  readonly perSecond: number
  readonly burst: number
}

interface Bucket {
  readonly tokens: number
  readonly at: number
}

/** Returns the bucket after one token is taken at `at`. Its tokens are negative if there was none to take. */
function take({ perSecond, burst }: Rate, bucket: Bucket | undefined, at: number): Bucket {
  const refilled = bucket === undefined ? burst : bucket.tokens + ((at - bucket.at) / 1000) * perSecond
  return { tokens: Math.min(burst, refilled) - 1, at }
}

const waitMs = ({ perSecond }: Rate, { tokens }: Bucket): number => Math.max(0, (-tokens / perSecond) * 1000)

/** Paces work. Each call reserves a token and returns how many milliseconds to wait before using it. */
export function createTokenBucket(perSecond: number, burst: number, now: () => number): () => number {
  const rate = { perSecond, burst }
  let bucket: Bucket | undefined
  return () => {
    bucket = take(rate, bucket, now())
    return waitMs(rate, bucket)
  }
}

/**
 * Limits each key separately. A call takes a token and returns 0, or takes nothing and returns the milliseconds until
 * there is one. Beyond `maxKeys`, the least recently used key starts again with a full bucket.
 */
export function createKeyedLimit(
  rate: Rate & { readonly maxKeys: number },
  now: () => number,
): (key: string) => number {
  // A Map iterates in insertion order. Pure code may not import packages such as lru-cache.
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
