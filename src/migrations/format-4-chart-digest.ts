/**
 * Computes the digest of a local Helm chart under version 1 of the spec hash. That version leaves out hidden files other
 * than `.helmignore`, and does not apply the rules in that file. A member whose stored hash matches it gets today's hash
 * and is not replaced.
 */
import { hash } from 'node:crypto'
import { readdirSync, type Stats, statSync } from 'node:fs'
import { join } from 'node:path'

interface ChartFiles {
  digest(path: string, stats: Stats): string
  /** Counts a file or folder, and throws once the chart is too large. */
  count(stats: Stats): void
  isPrivateFolder(path: string): boolean
}

export function formerChartDigest(root: string, { digest, count, isPrivateFolder }: ChartFiles): string {
  const contentOf = (path: string): unknown => {
    const stats = statSync(path)
    count(stats)
    if (!stats.isDirectory()) return stats.isFile() ? digest(path, stats) : undefined
    return readdirSync(path)
      .filter((name) => (!name.startsWith('.') || name === '.helmignore') && !isPrivateFolder(join(path, name)))
      .sort()
      .map((name) => [name, contentOf(join(path, name))])
  }
  return hash('sha256', JSON.stringify(contentOf(root)))
}
