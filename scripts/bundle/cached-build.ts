/** One build of the package for all tests. It is kept until a source changes. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, globSync, mkdirSync, mkdtempDisposableSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { digestOfFiles } from '../assets/cache.ts'
import { moveOnce } from '../assets/conda.ts'

const ROOT = join(import.meta.dirname, '..', '..')
const BUILDS = join(ROOT, '.cache', 'builds')

export const BUILD_INPUTS: readonly string[] = [
  '{package*.json,tsconfig*.json,LICENSE,NOTICE,scripts/build.ts}',
  '{src,scripts/bundle}/**/*.*',
]

function ensureBuild(): string {
  const digest = digestOfFiles(globSync(BUILD_INPUTS.map((pattern) => join(ROOT, pattern))).sort())
  const folder = join(BUILDS, digest)
  if (existsSync(folder)) return folder
  mkdirSync(BUILDS, { recursive: true })
  for (const old of readdirSync(BUILDS))
    if (!old.startsWith(digest)) rmSync(join(BUILDS, old), { recursive: true, force: true })
  using work = mkdtempDisposableSync(`${folder}-`)
  const built = join(work.path, 'package')
  execFileSync(process.execPath, [join(ROOT, 'scripts', 'build.ts'), built], { stdio: ['ignore', 2, 2] })
  moveOnce(built, folder)
  return folder
}

/** Writes `dist` and `dist-client` into a folder, as `scripts/build.ts` does. */
export function copyBuildTo(folder: string): void {
  const build = ensureBuild()
  for (const name of readdirSync(build)) {
    rmSync(join(folder, name), { recursive: true, force: true })
    cpSync(join(build, name), join(folder, name), { recursive: true })
  }
}
