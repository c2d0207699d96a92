/** Finds the image names in a tar archive while it is being streamed, and refuses data after its end. */
import { KobeError } from './errors.ts'

const BLOCK = 512
const INDEX_FILES = new Set(['manifest.json', 'index.json'])
const MAX_INDEX_BYTES = 4 << 20

interface Descriptor {
  readonly RepoTags?: readonly string[] | null
  readonly annotations?: Readonly<Record<string, string>>
}

/** One section of a tar archive: a header, the content of a file with its padding, or all that follows the last file. */
interface Part {
  readonly kind: 'header' | 'pax' | 'index' | 'other' | 'end'
  /** For a header, the size of its file if a PAX record has given that. */
  readonly size: number
  readonly pieces: Uint8Array[]
  left: number
}

const partOf = (kind: Part['kind'], size: number): Part => ({
  kind,
  size,
  pieces: [],
  left: Math.ceil(size / BLOCK) * BLOCK,
})

const header = (size = 0): Part => ({ ...partOf('header', BLOCK), size })
const isZero = (bytes: Uint8Array): boolean => bytes.every((byte) => byte === 0)

/**
 * Passes the archive on unchanged, and adds the image names in its manifest.json and index.json to `names`.
 * @throws KobeError if anything but zeros follows the end of the archive, because `ctr` would ignore it and succeed.
 */
export async function* collectNames(archive: AsyncIterable<Uint8Array>, names: Set<string>): AsyncIterable<Uint8Array> {
  let part = header()
  for await (const chunk of archive) {
    for (let at = 0; at < chunk.length;) {
      at += take(part, chunk.subarray(at, at + part.left))
      if (part.left === 0) part = finish(part, names)
    }
    yield chunk
  }
}

function take(part: Part, piece: Uint8Array): number {
  if (part.kind === 'end' && !isZero(piece))
    throw new KobeError('config', 'there is data after the end of the archive', {
      why: 'it may be several archives that were joined, and the nodes would load only the first',
      fix: 'pass the archives one by one, as in `kobe load <lease> a.tar b.tar`',
    })
  if (part.kind !== 'other' && part.kind !== 'end') part.pieces.push(piece)
  part.left -= piece.length
  return piece.length
}

/** Handles a part that has been read completely, and returns the next part of the archive. */
function finish({ kind, size, pieces }: Part, names: Set<string>): Part {
  if (kind === 'index') for (const name of namesIn(Buffer.concat(pieces, size))) names.add(name)
  // Docker gives the size of a file of 8 GiB or more in a PAX record. Without it, the file's zeros would look like the end.
  if (kind === 'pax') return header(Number(/^\d+ size=(\d+)$/m.exec(Buffer.concat(pieces, size).toString())?.[1] ?? 0))
  return kind === 'header' ? partAfter(Buffer.concat(pieces), size) : header()
}

function partAfter(block: Buffer, paxSize: number): Part {
  if (isZero(block)) return partOf('end', Number.POSITIVE_INFINITY)
  const text = (from: number, to: number): string => block.toString('latin1', from, to).replace(/\0.*/s, '')
  // GNU tar stores a size of 8 GiB or more in binary, with the top bit set, and a smaller size in octal.
  const size = paxSize || (block.readUInt8(124) & 0x80 ? block.readUIntBE(130, 6) : Number.parseInt(text(124, 136), 8))
  if (!(size > 0)) return header()
  if (size > MAX_INDEX_BYTES) return partOf('other', size)
  if (text(156, 157) === 'x') return partOf('pax', size)
  return partOf(INDEX_FILES.has(text(0, 100).replace(/^\.\//, '')) ? 'index' : 'other', size)
}

function namesIn(index: Buffer): string[] {
  try {
    const content = JSON.parse(index.toString())
    const descriptors: Descriptor[] = Array.isArray(content) ? content : content.manifests
    return descriptors.flatMap(({ RepoTags, annotations = {} }) => {
      const name = annotations['io.containerd.image.name'] ?? annotations['org.opencontainers.image.ref.name']
      // A reference without `/`, `:` or `@` is only a tag, such as `latest`, and not an image name.
      return RepoTags ?? (name !== undefined && /[/:@]/.test(name) ? [name] : [])
    })
  } catch {
    // An invalid index is not reported here. The nodes read the same file, and their error says what is wrong with it.
    return []
  }
}
