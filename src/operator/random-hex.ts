import { randomBytes } from 'node:crypto'

/** How many random bytes are fetched at once. A call to the system's generator costs about the same for this many as for a few. */
const BATCH_BYTES = 4096
let unused = Buffer.alloc(0)

/** Returns cryptographically strong random bytes as hex digits. */
export function randomHex(bytes: number): string {
  if (unused.length < bytes) unused = randomBytes(Math.max(bytes, BATCH_BYTES))
  const text = unused.toString('hex', 0, bytes)
  // Zero the bytes that were used, because the text may become a credential.
  unused = unused.fill(0, 0, bytes).subarray(bytes)
  return text
}
