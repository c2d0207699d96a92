import { randomBytes } from 'node:crypto'

/** A call to the system's generator costs about the same for a few bytes as for this many. */
const BATCH_BYTES = 4096
let unused = Buffer.alloc(0)

/** Returns cryptographically strong random bytes as hex digits. */
export function randomHex(bytes: number): string {
  if (unused.length < bytes) unused = randomBytes(Math.max(bytes, BATCH_BYTES))
  const text = unused.toString('hex', 0, bytes)
  // The text may be a credential, which must not stay in the buffer.
  unused = unused.fill(0, 0, bytes).subarray(bytes)
  return text
}
