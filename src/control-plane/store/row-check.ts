/** Detects rows that were corrupted on disk. */
import { crc32 } from 'node:zlib'
import type { ObjectName, PersistedRow } from './persistence.ts'

export type Columns = readonly unknown[]

/** Covers its name and revision too: a whole text under another's name is damage as well. */
export function rowChecksum({ resource, key, revision, text }: PersistedRow): number {
  return crc32(text, crc32(`${resource}\n${key}\n${revision}\n`))
}

export function counterChecksum(value: number): number {
  return crc32(String(value))
}

/** The row of these columns (revision, text, checksum) under this name; undefined when that is not what was written. */
export function wholeRow(
  { resource, key }: ObjectName,
  [revision, text, checksum]: Columns,
  format: number,
): PersistedRow | undefined {
  if (typeof revision !== 'number' || typeof text !== 'string') return undefined
  const row = { resource, key, revision, text }
  const whole = format === 1 ? saysItsName(row) : checksum === rowChecksum(row)
  return whole ? row : undefined
}

/** Format 1 had no checksums; but an object says itself where it belongs. */
function saysItsName({ key, revision, text }: PersistedRow): boolean {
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
