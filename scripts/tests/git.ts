import { spawnSync } from 'node:child_process'
import { ROOT } from './tiers.ts'

/** Returns the lines that Git prints, or undefined if it fails. */
export function git(args: readonly string[], cwd = ROOT): string[] | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8', maxBuffer: Infinity })
  return status === 0 ? stdout.split('\n').filter(Boolean) : undefined
}

/** Returns the paths in which the working tree differs from a commit, new files included, or undefined if Git cannot tell. */
export function changesSince(commit: string, cwd = ROOT): string[] | undefined {
  const changed = git(['diff', '--name-only', '--no-renames', commit, '--'], cwd)
  return changed && [...changed, ...(git(['ls-files', '--others', '--exclude-standard'], cwd) ?? [])]
}

/** Returns the files of a commit, or undefined if Git cannot tell. An entry has the file's mode, the hash of its content, and its path. */
export const trackedFiles = (commit: string): { readonly path: string; readonly entry: string }[] | undefined =>
  git(['-c', 'core.quotePath=false', 'ls-tree', '-r', commit])?.map((entry) => ({
    path: entry.slice(entry.indexOf('\t') + 1),
    entry,
  }))
