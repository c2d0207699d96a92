/**
 * Writes and reads the text format of a copy of a store. Each object has two lines: its resource, key and revision, and
 * then its JSON. The last line has the format version, the store's revision and a checksum of everything before it, so
 * a truncated copy is detected.
 */
import { crc32 } from 'node:zlib'
import { isRecord } from '../../../base/is-record.ts'
import { parseJson } from '../../../base/parse-json.ts'
import type { PersistedRow, StoreContent } from './persistence.ts'
import { StoreError } from './store-error.ts'

const FORMAT = 1
const NEWLINE = 0x0a
const PART_LENGTH = 256 * 1024

export function* formatCopy({ rows, revision }: StoreContent): Generator<string> {
  let checksum = 0
  let part = ''
  for (const row of rows) {
    const lines = `${JSON.stringify([row.resource, row.key, row.revision])}\n${row.text}\n`
    checksum = crc32(lines, checksum)
    part += lines
    if (part.length < PART_LENGTH) continue
    yield part
    part = ''
  }
  yield part + JSON.stringify({ format: FORMAT, revision, checksum: crc32(String(revision), checksum) })
}

/** @throws StoreError `Corrupt` if the copy is damaged, incomplete or of another format version. */
export function parseCopy(copy: Buffer): StoreContent {
  const { rows, revision } = readCopy(copy)
  return { rows: [...rows], revision }
}

const corrupt = () =>
  new StoreError('Corrupt', 'The copy of the store is damaged, incomplete or of another version. Make a new one.')

/**
 * Verifies a copy's checksum and returns its rows, each of which is parsed only when it is iterated.
 * @throws StoreError `Corrupt` if the copy is damaged, incomplete or of another format version.
 */
export function readCopy(copy: Buffer): { readonly rows: Iterable<PersistedRow>; readonly revision: number } {
  const checked = checkCopy(copy)
  if (checked === undefined) throw corrupt()
  return { rows: rowsOf(checked.lines), revision: checked.revision }
}

export const isWholeCopy = (copy: Buffer): boolean => checkCopy(copy) !== undefined

function checkCopy(copy: Buffer): { readonly lines: Buffer; readonly revision: number } | undefined {
  const lines = copy.subarray(0, copy.lastIndexOf(NEWLINE) + 1)
  const last = parseJson(copy.toString('utf8', lines.length, lines.length + PART_LENGTH))
  const { format, revision, checksum } = isRecord(last) ? last : {}
  const isWhole = checksum === crc32(String(revision), crc32(lines))
  return format === FORMAT && typeof revision === 'number' && isWhole ? { lines, revision } : undefined
}

function* rowsOf(lines: Buffer): Generator<PersistedRow> {
  for (let at = 0; at < lines.length;) {
    const nameEnd = lines.indexOf(NEWLINE, at)
    const textEnd = lines.indexOf(NEWLINE, nameEnd + 1)
    const name = nameEnd - at > PART_LENGTH ? undefined : parseJson(lines.toString('utf8', at, nameEnd))
    if (textEnd < 0 || !Array.isArray(name)) throw corrupt()
    yield {
      resource: String(name[0]),
      key: String(name[1]),
      revision: Number(name[2]),
      text: lines.toString('utf8', nameEnd + 1, textEnd),
    }
    at = textEnd + 1
  }
}
