/** A clone runs its `dist`, which starts in half the time, while no source has changed since the build. Otherwise it runs the sources. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** Lists the size and the modification time of every input of `dist`, by its path in the clone. */
export const BUILD_RECORD = join('.cache', 'build.txt')

/** Returns the line of the record for a file. */
export function describeFile(root: string, path: string): string {
  const stats = statSync(`${root}/${path}`, { throwIfNoEntry: false })
  return `${path}\t${stats?.size}\t${stats?.mtimeMs}`
}

export function isBuildCurrent(root: string): boolean {
  try {
    const lines = readFileSync(join(root, BUILD_RECORD), 'utf8').split('\n')
    return lines.every((line) => line === describeFile(root, line.slice(0, line.indexOf('\t'))))
  } catch {
    // The sources can always run.
    return false
  }
}
