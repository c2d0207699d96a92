#!/usr/bin/env node
// Launcher in plain JavaScript: it must run on any Node to say what is missing.
import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import module from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

const root = join(dirname(fileURLToPath(import.meta.url)), '..')
// A clone runs its TypeScript sources while its build is outdated, which takes Node 24.
const source = join(root, 'src', 'main.ts')
const built = join(root, 'dist', 'main.js')
const isClone = existsSync(source)
const ownNode = join(root, 'node_modules', 'node', 'bin', process.platform === 'win32' ? 'node.exe' : 'node')
const [major, minor] = process.versions.node.split('.').map(Number)

if (!isClone) await runPackage()
else if (major >= 24 && existsSync(join(root, 'node_modules'))) await runClone()
else if (existsSync(ownNode)) runUnder(ownNode)
else fail('the dependencies of this clone are not installed', `run \`npm ci\` in ${root}`)

async function runClone() {
  enableCompileCache()
  const { isBuildCurrent } = await import('../src/backends/embedded/processes/clone-build.ts')
  await run(isBuildCurrent(root) ? built : source)
}

async function runPackage() {
  if (major < 20 || (major === 20 && minor < 19))
    fail(`Node.js ${process.version} is too old`, 'install Node.js 22 or 24')
  if (!existsSync(built))
    fail(
      'this package was not built',
      'install it again with scripts enabled, or install the tarball that `npm pack` writes in a clone',
    )
  enableCompileCache()
  await run(built)
}

function enableCompileCache() {
  module.enableCompileCache?.(join(root, 'node_modules', '.cache', 'kobe'))
}

async function run(entry) {
  await import(pathToFileURL(entry).href)
}

function fail(problem, fix) {
  process.stderr.write(`kobe: ${problem}\n  fix: ${fix}\n`)
  process.exit(1)
}

function runUnder(node) {
  // Under the same name: as a plugin of kubectl it shows another usage.
  const child = spawn(node, process.argv.slice(1), { stdio: 'inherit' })
  child.on('error', (error) => fail(`the Node.js of this clone does not start: ${error.message}`, 'install Node.js 24'))
  // A terminal's Ctrl-C reaches the child by itself; these are the signals that only the launcher gets.
  const forward = (signal) => child.kill(signal)
  process.on('SIGTERM', forward)
  process.on('SIGHUP', forward)
  process.on('SIGINT', () => {
    if (!process.stdin.isTTY) child.kill('SIGINT')
  })
  child.on('exit', (code, signal) => {
    process.exit(signal ? 128 + (signal === 'SIGINT' ? 2 : 15) : (code ?? 1))
  })
}
