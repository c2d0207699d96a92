#!/usr/bin/env node
// Launcher in plain JavaScript: it must run on any Node to say what is missing.
import { existsSync } from 'node:fs'
import module from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const root = join(dirname(fileURLToPath(import.meta.url)), '..')
const source = join(root, 'src', 'main.ts')
const built = join(root, 'dist', 'main.js')

if (Number.parseInt(process.versions.node, 10) < 26)
  fail(`Node.js ${process.versions.node} is too old`, 'install Node.js 26 or later')
if (existsSync(source)) await runClone()
else await runPackage()

// A clone runs its TypeScript sources while its build is outdated.
async function runClone() {
  if (!existsSync(join(root, 'node_modules')))
    fail('the dependencies of this clone are not installed', `run \`npm ci\` in ${root}`)
  enableCompileCache()
  const { isBuildCurrent } = await import('../src/backends/embedded/processes/clone-build.ts')
  await run(isBuildCurrent(root) ? built : source)
}

async function runPackage() {
  if (!existsSync(built))
    fail(
      'this package was not built',
      'install it again with scripts enabled, or install the tarball that `npm pack` writes in a clone',
    )
  enableCompileCache()
  await run(built)
}

function enableCompileCache() {
  module.enableCompileCache(join(root, 'node_modules', '.cache', 'kobe'))
}

async function run(entry) {
  await import(pathToFileURL(entry).href)
}

function fail(problem, fix) {
  process.stderr.write(`kobe: ${problem}\n  fix: ${fix}\n`)
  process.exit(1)
}
