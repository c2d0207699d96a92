/**
 * Streams files as a tar archive. The machine's `tar` is not used, because on macOS it writes a header with extended
 * attributes before a file, and Docker then mistakes the build context for a Dockerfile.
 */
import { createReadStream, readdirSync, readFileSync, type Stats, statSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { pack as createPack, type Header, type Pack } from 'tar-stream'

interface TarOptions {
  /** Records each file's owner, which root restores when it extracts the archive. By default, the files belong to root. */
  readonly withOwners?: boolean
}

/** The largest user or group ID that the tar library can write in its six octal digits. Larger IDs go into a PAX header. */
const MAX_PLAIN_ID = 0o777777
const CHUNK_BYTES = 1 << 20

/** Streams a tar archive of `names`, which are relative to `folder`. Folders are added recursively, and symbolic links are followed. */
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
  // Destroying the stream passes the error on to whoever reads the archive.
  fill().catch((error: Error) => pack.destroy(error))
  yield* pack as AsyncIterable<Buffer>
}

const ownerOf = ({ uid, gid }: Stats): Partial<Header> =>
  Math.max(uid, gid) > MAX_PLAIN_ID ? { pax: { uid, gid } } : { uid, gid }

async function addFile(
  pack: Pack,
  header: Partial<Header> & Pick<Header, 'name' | 'size'>,
  path: string,
): Promise<void> {
  // A stream costs about 2 ms for each file. For the thousand files of Kobe's code, that delays every start of a container by 2 s.
  if (header.size <= CHUNK_BYTES) {
    const content = readFileSync(path)
    return await new Promise((resolve, reject) => {
      pack.entry(header, content, (error) => (error ? reject(error) : resolve())).on('error', reject)
    })
  }
  const entry = pack.entry(header)
  // The cast is needed because the tar library's streams work in a Node.js pipeline, although their types do not say so.
  await pipeline(createReadStream(path, { highWaterMark: CHUNK_BYTES }), entry as typeof entry & NodeJS.WritableStream)
}
