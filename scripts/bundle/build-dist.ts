/** Writes the programs and the web page into a `dist` folder. */
import { globSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { OutputChunk } from 'rolldown'
import { BUILD_RECORD, describeFile } from '../../src/backends/embedded/processes/clone-build.ts'
import { bundlePackage } from './bundle-package.ts'
import { bundlePage } from './bundle-page.ts'

/** The lock file stands for the packages, and the folder of styles for a sheet that is added. */
const INPUTS = ['package-lock.json', 'src/page/styles', '{src,scripts/bundle}/**/*.*']

/** Running processes load chunks at their first use, so those of the last few builds stay. */
const KEPT_CHUNKS = 2000

export async function buildDist(root: string, dist: string): Promise<{ chunks: OutputChunk[]; pageFiles: string[] }> {
  const record = dist === join(root, 'dist') ? join(root, BUILD_RECORD) : undefined
  // This comes first, so that a change during the build makes it outdated.
  const inputs = globSync(INPUTS, { cwd: root }).filter((path) => !/\.test\.tsx?$/.test(path))
  const before = inputs.map((path) => describeFile(root, path))
  if (record !== undefined) rmSync(record, { force: true })
  const [chunks, pageFiles] = await Promise.all([bundlePackage(root, dist), bundlePage(root, dist)])
  removeOldest(join(dist, 'chunks'))
  if (record !== undefined) {
    mkdirSync(dirname(record), { recursive: true })
    writeFileSync(record, [...before, describeFile(root, 'dist/main.js')].join('\n'))
  }
  return { chunks, pageFiles }
}

function removeOldest(folder: string): void {
  const files = readdirSync(folder).map((name) => ({ name, time: statSync(join(folder, name)).mtimeMs }))
  for (const { name } of files.sort((a, b) => b.time - a.time).slice(KEPT_CHUNKS)) rmSync(join(folder, name))
}
