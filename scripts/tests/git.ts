import { spawnSync } from 'node:child_process'
import { ROOT } from './tiers.ts'

/** Returns the lines that Git prints, or undefined if it fails. */
function git(args: readonly string[], cwd = ROOT): string[] | undefined {
  const { status, stdout } = spawnSync('git', args, { cwd, encoding: 'utf8', maxBuffer: Infinity })
  return status === 0 ? stdout.split('\n').filter(Boolean) : undefined
}

/** Returns the paths in which the working tree differs from a commit, new files included, or undefined if Git cannot tell. */
export function changesSince(commit: string, cwd = ROOT): string[] | undefined {
  const changed = git(['diff', '--name-only', '--no-renames', commit, '--'], cwd)
  return changed && [...changed, ...(git(['ls-files', '--others', '--exclude-standard'], cwd) ?? [])]
}

export interface Change {
  readonly base: string
  /** Undefined if Git cannot compare with the base, as after a squash. */
  readonly paths: readonly string[] | undefined
}

/** Without `since`, the change is what the remote lacks, or else the last commit. */
export function latestChange(since?: string, cwd = ROOT): Change {
  const changesAfter = (commit: string): string[] | undefined =>
    changesSince(git(['merge-base', commit, 'HEAD'], cwd)?.[0] ?? commit, cwd)
  const base = since ?? (changesAfter('origin/HEAD')?.length ? 'origin/HEAD' : 'HEAD~1')
  return { base, paths: changesAfter(base) }
}

/** Returns the files of a commit, or undefined if Git cannot tell. An entry has the file's mode, the hash of its content, and its path. */
export const trackedFiles = (commit: string): { readonly path: string; readonly entry: string }[] | undefined =>
  git(['-c', 'core.quotePath=false', 'ls-tree', '-r', commit])?.map((entry) => ({
    path: entry.slice(entry.indexOf('\t') + 1),
    entry,
  }))
