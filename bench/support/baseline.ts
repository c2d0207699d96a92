/** The sources of a commit, beside this checkout and with its packages and tools. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The commit of the last release, against which a regression is measured and whose programs must keep working. */
export const LAST_RELEASE = 'e455a30f'

const ROOT = join(import.meta.dirname, '..', '..')

export interface Baseline {
  readonly root: string
  /** The full commit hash. */
  readonly commit: string
  remove(): void
}

/** Throws if the commit does not exist or git is missing. */
export function openBaseline(name: string): Baseline {
  const git = (...args: string[]) => execFileSync('git', args, { cwd: ROOT, stdio: ['ignore', 'pipe', 'inherit'] })
  const commit = git('rev-parse', '--verify', `${name}^{commit}`).toString().trim()
  const folder = mkdtempSync(join(tmpdir(), 'kobe-baseline-'))
  const root = join(folder, 'tree')
  const archive = join(folder, 'tree.tar')
  mkdirSync(root)
  git('archive', '--format=tar', '-o', archive, commit)
  execFileSync('tar', ['-xf', archive, '-C', root], { stdio: ['ignore', 'ignore', 'inherit'] })
  symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'))
  restoreDefaultSpawn(root)
  mkdirSync(join(root, '.cache'))
  symlinkSync(join(ROOT, '.cache', 'tools'), join(root, '.cache', 'tools'))
  const remove = (): void => {
    // Released commits keep their bundles among the packages, which they share with this checkout.
    const bundles = join(ROOT, 'node_modules', '.cache', `kobe-bundle-${hash('sha256', root).slice(0, 16)}`)
    for (const path of [bundles, folder]) rmSync(path, { recursive: true, force: true })
  }
  return { root, commit, remove }
}

/** Kobe 0.9.0 and earlier import the default export of cross-spawn, which this checkout's version no longer has. */
function restoreDefaultSpawn(root: string): void {
  const folder = join(root, 'src', 'node_modules', 'cross-spawn')
  const current = JSON.stringify(fileURLToPath(import.meta.resolve('cross-spawn')))
  mkdirSync(folder, { recursive: true })
  // The build of a package refuses a library without a license.
  const manifest = {
    name: 'default-spawn',
    version: '1.0.0',
    license: 'Apache-2.0',
    type: 'module',
    exports: './index.js',
  }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest))
  writeFileSync(join(folder, 'index.js'), `export { spawn, spawn as default } from ${current}\n`)
}

/** Lets a checkout run as it does after its setup. */
export function bundle(root: string): void {
  execFileSync(process.execPath, [join(root, 'scripts', 'bundle', 'index.ts')], { stdio: ['ignore', 2, 2] })
}
