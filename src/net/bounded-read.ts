/**
 * Reads files and streams that Kobe does not control, and stops as soon as one exceeds its limit. The size cannot be
 * checked beforehand, because a pipe has none and may never end.
 */
import { closeSync, openSync, readSync } from 'node:fs'
import { codeOf } from '../base/error-code.ts'
import { MAX_FILE_BYTES, overTheLimit } from '../base/size-limits.ts'

const CHUNK_BYTES = 64 * 1024
const RETRY_MS = 5

const tooLarge = (what: string, maxBytes: number): Error =>
  Object.assign(new Error(`${what} is ${overTheLimit(maxBytes)}`), { code: 'EMSGSIZE' })

export const isTooLarge = (error: unknown): error is Error => codeOf(error) === 'EMSGSIZE'

/**
 * Reads as from a blocking descriptor. A pipe on stdin is not one, because the libraries that import `node:process`
 * make it non-blocking. A slow writer would otherwise cause EAGAIN.
 */
function readWaiting(descriptor: number, chunk: Buffer): number {
  for (;;) {
    try {
      return readSync(descriptor, chunk)
    } catch (error) {
      if (codeOf(error) !== 'EAGAIN') throw error
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS)
    }
  }
}

/**
 * Reads a file by its path, or by a descriptor that stays open.
 * @throws Error for which `isTooLarge` is true, or the system's error if the file cannot be read.
 */
export function readBoundedFile(file: string | number, maxBytes = MAX_FILE_BYTES): Buffer {
  const descriptor = typeof file === 'number' ? file : openSync(file, 'r')
  try {
    const chunk = Buffer.alloc(CHUNK_BYTES)
    const parts: Buffer[] = []
    for (let size = 0; size <= maxBytes;) {
      const count = readWaiting(descriptor, chunk)
      if (count === 0) return Buffer.concat(parts)
      parts.push(Buffer.from(chunk.subarray(0, count)))
      size += count
    }
    throw tooLarge(typeof file === 'number' ? 'the input' : file, maxBytes)
  } finally {
    if (descriptor !== file) closeSync(descriptor)
  }
}

/**
 * Passes on the chunks of a stream, and closes it once it exceeds the limit. `what` names the stream in the error.
 * @throws Error for which `isTooLarge` is true.
 */
export async function* bounded(source: AsyncIterable<Buffer>, what: string, maxBytes: number): AsyncIterable<Buffer> {
  let size = 0
  for await (const chunk of source) {
    size += chunk.length
    if (size > maxBytes) throw tooLarge(what, maxBytes)
    yield chunk
  }
}

/** Reads a whole stream. @throws Error for which `isTooLarge` is true, or the stream's own error. */
export async function readBounded(
  source: AsyncIterable<Buffer>,
  what: string,
  maxBytes = MAX_FILE_BYTES,
): Promise<Buffer> {
  const chunks: Buffer[] = []
  for await (const chunk of bounded(source, what, maxBytes)) chunks.push(chunk)
  return Buffer.concat(chunks)
}
