/** Programs that come as one npm package without dependencies, and are too large or too foreign to be a dependency of the clone. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { moveOnce } from './conda.ts'

export interface NpmPackage {
  readonly name: string
  readonly version: string
  /** The SHA-512 that `npm view` reports in `dist.integrity`. */
  readonly digest: string
}

export const npmPackageDir = ({ name, version }: NpmPackage): string => sharedCache(`${name}-${version}`)

/** Returns the folder with the package's files. */
export function ensureNpmPackage(wanted: NpmPackage): string {
  const { name, version, digest } = wanted
  const dir = npmPackageDir(wanted)
  if (existsSync(dir)) return dir
  mkdirSync(sharedCache(''), { recursive: true })
  using work = mkdtempDisposableSync(`${dir}-`)
  const tarball = join(work.path, `${name}-${version}.tgz`)
  execFileSync('npm', ['pack', '--loglevel=error', `${name}@${version}`], { cwd: work.path })
  if (hash('sha512', readFileSync(tarball), 'base64') !== digest)
    throw new Error(`${name} ${version} does not have the pinned checksum. Run the command again to download it anew`)
  execFileSync('tar', ['-xzf', tarball, '-C', work.path])
  moveOnce(join(work.path, 'package'), dir)
  return dir
}
