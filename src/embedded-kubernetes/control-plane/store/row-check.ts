/** Detects rows that were corrupted on disk. */
import { crc32 } from 'node:zlib'
import { FIRST_STORAGE_LAYOUT } from '../../../migrations/format-1-storage-file.ts'
import type { ObjectName, PersistedRow } from './persistence.ts'

export type Columns = readonly unknown[]

/** Returns the checksum of a row. It covers the name and revision too, so that intact text under the wrong name is detected. */
export function rowChecksum({ resource, key, revision, text }: PersistedRow): number {
  return crc32(text, crc32(`${resource}\n${key}\n${revision}\n`))
}

export function counterChecksum(value: number): number {
  return crc32(String(value))
}

/** What a version of the storage file contains, and how its rows are checked. */
export interface Layout {
  /** The SQL expression that selects the checksum of a row. */
  readonly checksumColumn: string
  readonly hasSetAside: boolean
  isWholeRow(row: PersistedRow, checksum: unknown): boolean
  isWholeCounter(value: number, checksum: unknown): boolean
}

const LAYOUT: Layout = {
  checksumColumn: 'checksum',
  hasSetAside: true,
  isWholeRow: (row, checksum) => checksum === rowChecksum(row),
  isWholeCounter: (value, checksum) => checksum === counterChecksum(value),
}

export const layoutOf = (format: number): Layout =>
  format === FIRST_STORAGE_LAYOUT.version ? FIRST_STORAGE_LAYOUT : LAYOUT

/** Builds a row from its columns (revision, text, checksum). Returns undefined if it is damaged. */
export function wholeRow(
  { resource, key }: ObjectName,
  [revision, text, checksum]: Columns,
  layout: Layout,
): PersistedRow | undefined {
  if (typeof revision !== 'number' || typeof text !== 'string') return undefined
  const row = { resource, key, revision, text }
  return layout.isWholeRow(row, checksum) ? row : undefined
}
