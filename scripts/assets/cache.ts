/** Where programs for tests are kept once built: the user's cache folder, which all checkouts share. Git never sees it. */
import { createHash } from 'node:crypto'
import { statSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'

/** `name` identifies the content and its version. */
export function sharedCache(name: string): string {
  const cache = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache')
  return join(cache, 'kobe', 'assets', name)
}

/** A cache key for large files, from their paths, sizes and times. */
export function digestOfFiles(files: readonly string[]): string {
  const hash = createHash('sha256')
  for (const file of files) {
    const { size, mtimeMs } = statSync(file)
    hash.update(`${resolve(file)} ${size} ${mtimeMs}\n`)
  }
  return hash.digest('hex').slice(0, 16)
}
