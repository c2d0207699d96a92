/** Reads an image archive as a stream, from a file or from standard input. */
import { createReadStream } from 'node:fs'
import { resolve } from 'node:path'
import { addAbortSignal, pipeline, type Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { errorMessage } from '../base/error-message.ts'
import { KobeError } from './errors.ts'

export interface ImageArchive extends AsyncIterable<Uint8Array> {
  /** The name of the file in messages. */
  readonly name: string
  /** Closes the input, so that the process can exit even if the archive has not been read to its end. */
  close(): void
}

const TAR_HEADER_BYTES = 512
const FIX = 'pass an archive from `docker save`, plain or compressed with gzip, or name an image with --image'

/**
 * Opens an archive, or standard input if `path` is `-`, and decompresses it if it is gzipped. The first bytes are
 * checked at once, so that a wrong file is refused before anything is created.
 */
export async function openImageArchive(path: string, cwd: string, signal: AbortSignal): Promise<ImageArchive> {
  const name = path === '-' ? 'stdin' : path
  const source = addAbortSignal<Readable>(signal, path === '-' ? process.stdin : createReadStream(resolve(cwd, path)))
  const failure = (error: unknown): unknown =>
    signal.reason ?? new KobeError('config', `cannot read ${name}`, { why: errorMessage(error), fix: FIX })
  // An error of the stream reaches its reader. Without a listener, one that comes while an earlier archive is loaded would end the process.
  source.on('error', () => undefined)
  const close = () => source.destroy()
  try {
    const raw = await peek(source)
    const isGzip = raw.head[0] === 0x1f && raw.head[1] === 0x8b
    // The pipeline's callback can ignore errors, because they are also thrown to the reader of the gunzip stream.
    const { head, all } = isGzip ? await peek(pipeline(raw.all, createGunzip(), () => undefined)) : raw
    if (head.toString('latin1', 257, 262) !== 'ustar')
      throw new Error(head.length === 0 ? 'it is empty' : 'it is not a tar archive')
    return {
      name,
      close,
      async *[Symbol.asyncIterator]() {
        try {
          yield* all
        } catch (error) {
          throw failure(error)
        }
      },
    }
  } catch (error) {
    close()
    throw failure(error)
  }
}

async function peek(stream: AsyncIterable<Buffer>): Promise<{ head: Buffer; all: AsyncIterable<Buffer> }> {
  const chunks = stream[Symbol.asyncIterator]()
  let head: Buffer = Buffer.alloc(0)
  while (head.length < TAR_HEADER_BYTES) {
    const next = await chunks.next()
    if (next.done) break
    head = Buffer.concat([head, next.value])
  }
  async function* all(): AsyncIterable<Buffer> {
    yield head
    yield* { [Symbol.asyncIterator]: () => chunks }
  }
  return { head, all: all() }
}
