/** Stores the CA in the state directory, which several replicas may share. */
import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { codeOf } from '../../../base/error-code.ts'
import { makeFolder } from '../../../client/make-folder.ts'
import { writePrivate } from '../../../client/save-file.ts'
import { type AuthorityStore, ENTRY_NAMES, type Entries } from './authority.ts'

/** The age at which a lock counts as left behind by a crash. A write takes only milliseconds. */
const STALE_LOCK_MS = 5000

export function directoryStore(dir: string): AuthorityStore {
  return {
    place: dir,
    async read() {
      const entries = readEntries(dir)
      return { entries, replace: async (next) => whileLocked(dir, () => replace(dir, entries, next)) }
    },
  }
}

/** Returns the text of a file in the directory, or undefined if the file is missing or empty. */
export const readEntry = (dir: string, name: string): string | undefined =>
  (existsSync(join(dir, name)) && readFileSync(join(dir, name), 'utf8')) || undefined

const readEntries = (dir: string): Entries =>
  Object.fromEntries(ENTRY_NAMES.map((name) => [name, readEntry(dir, name)]).filter(([, text]) => text !== undefined))

/**
 * Writes the entries and returns true, unless the stored ones differ from `expected`.
 * IMPORTANT: a new key is written to `next-ca.key` before `ca.crt` lists its certificate, so that a crash leaves no CA
 * without its key.
 */
function replace(dir: string, expected: Entries, next: Entries): boolean {
  if (!isDeepStrictEqual(readEntries(dir), expected)) return false
  const newKey = next['ca.key'] === expected['ca.key'] ? undefined : next['ca.key']
  const written = { ...next, 'next-ca.key': next['next-ca.key'] ?? newKey }
  for (const name of ENTRY_NAMES) {
    const text = written[name]
    if (text !== undefined && text !== expected[name]) writePrivate(join(dir, name), text)
  }
  for (const name of ENTRY_NAMES) if (next[name] === undefined) rmSync(join(dir, name), { force: true })
  return true
}

function whileLocked(dir: string, write: () => boolean): boolean {
  const lock = join(dir, 'lock')
  const unlock = (): void => rmSync(lock, { recursive: true, force: true })
  makeFolder(dir)
  try {
    mkdirSync(lock)
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error
    const lockedAt = statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Date.now()
    if (Math.abs(Date.now() - lockedAt) > STALE_LOCK_MS) unlock()
    return false
  }
  try {
    return write()
  } finally {
    unlock()
  }
}
