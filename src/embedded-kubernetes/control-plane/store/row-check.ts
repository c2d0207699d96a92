/** Detects rows that were corrupted on disk. */
import { crc32 } from 'node:zlib'
import type { ObjectName, PersistedRow } from './persistence.ts'

export type Columns = readonly unknown[]

/** Returns the checksum of a row. It covers the name and revision too, so that intact text under the wrong name is detected. */
export function rowChecksum({ resource, key, revision, text }: PersistedRow): number {
  return crc32(text, crc32(`${resource}\n${key}\n${revision}\n`))
}

export function counterChecksum(value: number): number {
  return crc32(String(value))
}

/** Builds a row from its columns (revision, text, checksum). Returns undefined if it is damaged. */
export function wholeRow(
  { resource, key }: ObjectName,
  [revision, text, checksum]: Columns,
  format: number,
): PersistedRow | undefined {
  if (typeof revision !== 'number' || typeof text !== 'string') return undefined
  const row = { resource, key, revision, text }
  const whole = format === 1 ? matchesMetadata(row) : checksum === rowChecksum(row)
  return whole ? row : undefined
}

/** Checks a row of storage format 1, which had no checksums, by comparing its key and revision with the object's own metadata. */
function matchesMetadata({ key, revision, text }: PersistedRow): boolean {
  try {
    const { metadata }: { metadata?: Record<string, unknown> } = JSON.parse(text)
    const namespace = metadata?.['namespace']
    const name = metadata?.['name']
    const own = namespace === undefined ? name : `${namespace}/${name}`
    return own === key && metadata?.['resourceVersion'] === String(revision)
  } catch {
    return false
  }
}
