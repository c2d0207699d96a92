/**
 * Streams files as a tar archive. The machine's `tar` is not used, because that of macOS puts a header with extended attributes before
 * a file, and Docker then takes the context of a build for a Dockerfile.
 */
import { createReadStream, readdirSync, type Stats, statSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { pack as createPack, type Header, type Pack } from 'tar-stream'

interface TarOptions {
  /** Records each file's owner, which root restores when it extracts the archive. By default, the files belong to root. */
  readonly withOwners?: boolean
}

/** The library writes an ID with six octal digits. */
const MAX_PLAIN_ID = 0o777777
const CHUNK_BYTES = 1 << 20

/** `names` are relative to `folder`. Folders come with their content, and symbolic links are followed. */
export async function* tarOf(
  folder: string,
  names: readonly string[],
  { withOwners = false }: TarOptions = {},
): AsyncIterable<Buffer> {
  const pack = createPack()
  const add = async (name: string): Promise<void> => {
    const path = join(folder, name)
    const stats = statSync(path)
    const header = { name, mode: stats.mode, mtime: stats.mtime, ...(withOwners && ownerOf(stats)) }
    if (!stats.isDirectory()) return await addFile(pack, { ...header, size: stats.size }, path)
    pack.entry({ ...header, name: `${name}/`, type: 'directory' })
    for (const child of readdirSync(path)) await add(`${name}/${child}`)
  }
  const fill = async (): Promise<void> => {
    for (const name of names) await add(name)
    pack.finalize()
  }
  // The reader gets the error from the stream.
  fill().catch((error: Error) => pack.destroy(error))
  yield* pack as AsyncIterable<Buffer>
}

const ownerOf = ({ uid, gid }: Stats): Partial<Header> =>
  Math.max(uid, gid) > MAX_PLAIN_ID ? { pax: { uid, gid } } : { uid, gid }

async function addFile(pack: Pack, header: Partial<Header> & Pick<Header, 'name'>, path: string): Promise<void> {
  const entry = pack.entry(header)
  // The library's streams work in the pipelines of Node.js, which their types do not say.
  await pipeline(createReadStream(path, { highWaterMark: CHUNK_BYTES }), entry as typeof entry & NodeJS.WritableStream)
}
