/** The image that the Dockerfile makes of this checkout, for tests. It is kept until a source changes. */
import { existsSync, globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { KOBE_VERSION } from '../../src/version.ts'
import { digestOfFiles } from '../assets/cache.ts'
import { BUILD_INPUTS, copyBuildTo } from '../bundle/cached-build.ts'
import { buildImage } from './build-image.ts'

const ROOT = join(import.meta.dirname, '..', '..')
const CACHE = join(ROOT, '.cache', 'image', 'checkout')
const INPUTS = [...BUILD_INPUTS, '{Dockerfile,.dockerignore}', '{bin,scripts/image}/**/*.*', 'deploy/node-image/*']

/** Its base has Node.js, glibc and busybox. */
export const KOBE_IMAGE = `localhost/kobe:${KOBE_VERSION}`

export const imageArchive = (): string =>
  join(CACHE, digestOfFiles(globSync(INPUTS.map((pattern) => join(ROOT, pattern))).sort()), 'kobe.tar')

/** Returns the archive. @throws Error if the build fails */
export function ensureImage(): string {
  const archive = imageArchive()
  if (existsSync(archive)) return archive
  rmSync(CACHE, { recursive: true, force: true })
  // The stage `build` would install every package again. `npm run image` and `npm run release` run it.
  const build = join(CACHE, 'stage')
  copyBuildTo(join(build, 'build'))
  buildImage({ context: ROOT, stages: { build }, tag: KOBE_IMAGE, archive })
  return archive
}
