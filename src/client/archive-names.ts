/** Finds the image names in a tar archive while it is being streamed. */

const BLOCK = 512
const INDEX_FILES = new Set(['manifest.json', 'index.json'])
const MAX_INDEX_BYTES = 4 << 20

interface Descriptor {
  readonly RepoTags?: readonly string[] | null
  readonly annotations?: Readonly<Record<string, string>>
}

/** One section of a tar archive: a header, or the content of a file with its padding. */
interface Part {
  readonly kind: 'header' | 'index' | 'other'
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

/** Passes the archive on unchanged, and adds the image names in its manifest.json and index.json to `names`. */
export async function* collectNames(archive: AsyncIterable<Uint8Array>, names: Set<string>): AsyncIterable<Uint8Array> {
  let part = partOf('header', BLOCK)
  for await (const chunk of archive) {
    for (let at = 0; at < chunk.length; ) {
      at += take(part, chunk.subarray(at, at + part.left))
      if (part.left === 0) part = finish(part, names)
    }
    yield chunk
  }
}

function take(part: Part, piece: Uint8Array): number {
  if (part.kind !== 'other') part.pieces.push(piece)
  part.left -= piece.length
  return piece.length
}

/** Handles a part that has been read completely, and returns the next part of the archive. */
function finish({ kind, size, pieces }: Part, names: Set<string>): Part {
  if (kind === 'index') for (const name of namesIn(Buffer.concat(pieces, size))) names.add(name)
  return kind === 'header' ? partAfter(Buffer.concat(pieces)) : partOf('header', BLOCK)
}

function partAfter(header: Buffer): Part {
  const text = (from: number, to: number): string => header.toString('latin1', from, to).replace(/\0.*/s, '')
  // A tar header stores a size of 8 GiB or more in binary, with the top bit set, and a smaller size in octal.
  const size = header.readUInt8(124) & 0x80 ? header.readUIntBE(130, 6) : Number.parseInt(text(124, 136), 8)
  if (!(size > 0)) return partOf('header', BLOCK)
  const isIndex = INDEX_FILES.has(text(0, 100).replace(/^\.\//, '')) && size <= MAX_INDEX_BYTES
  return partOf(isIndex ? 'index' : 'other', size)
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
