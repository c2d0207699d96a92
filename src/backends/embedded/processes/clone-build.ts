/**
 * Checks whether `dist` in a git clone of Kobe is up to date. If so, members run from `dist`, which starts faster.
 * Otherwise they run from the sources.
 */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** The file that lists the path, size and modification time of every input of `dist` at the time of the build. */
export const BUILD_RECORD = join('.cache', 'build.txt')

/** Returns a file's line in the build record: its path, size and modification time. */
export function describeFile(root: string, path: string): string {
  const stats = statSync(`${root}/${path}`, { throwIfNoEntry: false })
  return `${path}\t${stats?.size}\t${stats?.mtimeMs}`
}

export function isBuildCurrent(root: string): boolean {
  try {
    const lines = readFileSync(join(root, BUILD_RECORD), 'utf8').split('\n')
    return lines.every((line) => line === describeFile(root, line.slice(0, line.indexOf('\t'))))
  } catch {
    // A missing or unreadable record counts as an outdated build, because running from the sources always works.
    return false
  }
}
