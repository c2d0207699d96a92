/** Fetches files from a release or a mirror, which is given as a folder or a base URL. */

import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { errorMessage } from '../../../base/error-message.ts'
import { MAX_DOWNLOAD_BYTES, MAX_FILE_BYTES } from '../../../base/size-limits.ts'
import { bounded } from '../../../net/bounded-read.ts'
import { EngineError, type Work } from './engine.ts'

export interface RemoteFile {
  readonly source: string
  readonly name: string
  /** The advice to show the user if the file cannot be read. */
  readonly fix: string
}

export async function* readRemote(
  { source, name, fix }: RemoteFile,
  signal: AbortSignal,
  maxBytes = MAX_FILE_BYTES,
): AsyncIterable<Buffer> {
  const place = `${source.replace(/\/+$/, '')}/${name}`
  const { download, shownUrl } = await import('../../../net/request.ts')
  try {
    const chunks = /^https?:\/\//.test(place)
      ? download(place, signal)
      : createReadStream(place, { signal, highWaterMark: 1 << 20 })
    yield* bounded(chunks, 'it', maxBytes)
  } catch (cause) {
    throw signal.reason ?? new EngineError(`cannot read ${shownUrl(place)}: ${errorMessage(cause)}`, fix, { cause })
  }
}

/**
 * Copies a file to `target` and verifies its SHA-256 checksum. A local file is copied too, so that the engine gets
 * exactly the bytes that were checked.
 * @throws EngineError if the file cannot be read or does not match its checksum.
 */
export async function fetchChecked(
  file: RemoteFile & Record<'title' | 'sha256', string>,
  target: string,
  { signal, progress }: Work,
): Promise<void> {
  const hash = createHash('sha256')
  async function* counted(): AsyncIterable<Buffer> {
    let bytes = 0
    let shownAt = Date.now()
    progress(`fetching ${file.title}`)
    for await (const chunk of readRemote(file, signal, MAX_DOWNLOAD_BYTES)) {
      hash.update(chunk)
      bytes += chunk.length
      yield chunk
      if (Date.now() - shownAt < 2_000) continue
      shownAt = Date.now()
      progress(`fetching ${file.title}: ${Math.round(bytes / 1e6)} MB`)
    }
  }
  await pipeline(counted, createWriteStream(target))
  if (hash.digest('hex') !== file.sha256.toLowerCase())
    throw new EngineError(
      `${file.name} does not match its checksum, so it was not used`,
      'download it and its checksum again',
    )
}
