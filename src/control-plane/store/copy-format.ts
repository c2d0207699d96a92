/**
 * A copy of a store as text: two lines for each object (its name and revision, then its JSON), and a last line with the
 * format, the store's revision and a checksum of everything before it. A copy that is cut off has no such line.
 */
import { crc32 } from 'node:zlib'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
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

/** @throws StoreError `Corrupt` */
export function parseCopy(copy: Buffer): StoreContent {
  const end = copy.lastIndexOf(NEWLINE) + 1
  const last = parseJson(copy.toString('utf8', end))
  const { format, revision, checksum } = isRecord(last) ? last : {}
  const isWhole = checksum === crc32(String(revision), crc32(copy.subarray(0, end)))
  if (format !== FORMAT || typeof revision !== 'number' || !isWhole)
    throw new StoreError(
      'Corrupt',
      'The copy of the store is damaged, incomplete or of another version. Make a new one.',
    )
  const rows: PersistedRow[] = []
  for (let at = 0; at < end; ) {
    const nameEnd = copy.indexOf(NEWLINE, at)
    const textEnd = copy.indexOf(NEWLINE, nameEnd + 1)
    const name: [string, string, number] = JSON.parse(copy.toString('utf8', at, nameEnd))
    rows.push({ resource: name[0], key: name[1], revision: name[2], text: copy.toString('utf8', nameEnd + 1, textEnd) })
    at = textEnd + 1
  }
  return { rows, revision }
}
