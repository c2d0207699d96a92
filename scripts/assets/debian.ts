/** Programs from Debian packages, unpacked into a folder by apt-get and dpkg-deb: nothing is installed. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'

export const hasDebianPackages = (): boolean =>
  ['apt-get', 'dpkg-deb'].every((program) => spawnSync(program, ['--version']).status === 0)

/**
 * Unpacks packages, each given by name or as `name=version`, into the folder `target`. `finish` runs before the folder gets its final name.
 * @throws Error if apt-get cannot download them.
 */
export function unpackPackages(target: string, packages: readonly string[], finish?: (root: string) => void): void {
  mkdirSync(dirname(target), { recursive: true })
  const work = mkdtempSync(`${target}-`)
  const quiet = { cwd: work, stdio: ['ignore', 'ignore', 'pipe'] as ['ignore', 'ignore', 'pipe'] }
  const root = join(work, 'root')
  try {
    download(packages, quiet)
    for (const file of readdirSync(work).filter((name) => name.endsWith('.deb'))) {
      execFileSync('dpkg-deb', ['-x', file, 'root'], quiet)
    }
    finish?.(root)
    // Another process may have finished first.
    if (!existsSync(target)) renameSync(root, target)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

/** If Debian has replaced a pinned version, the current one is used. Within a release, updates contain only fixes. */
function download(packages: readonly string[], quiet: object): void {
  const offered = packages.map((name) => name.replace(/=.*/, ''))
  const attempt = (names: readonly string[]) => spawnSync('apt-get', ['download', '-q', ...names], quiet).status === 0
  if (attempt(packages)) return
  spawnSync('apt-get', ['update', '-q'], quiet)
  if (attempt(packages)) return
  execFileSync('apt-get', ['download', '-q', ...offered], quiet)
}

/** The packages, and all that they depend on, as for a system on which nothing is installed. */
export function withDependencies(packages: readonly string[]): string[] {
  const args = ['install', '--simulate', '--no-install-recommends', '-o', 'Dir::State::status=/dev/null', ...packages]
  if (spawnSync('apt-get', args).status !== 0) spawnSync('apt-get', ['update', '-q'])
  return execFileSync('apt-get', args, { encoding: 'utf8' }).match(/(?<=^Inst )\S+/gm) ?? []
}
