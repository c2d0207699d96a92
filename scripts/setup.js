// Runs before `npm start` and `npm test` on whatever Node the machine has, so it is plain JavaScript without packages.
// Installs the locked dependencies if they are missing or out of date, and brings dist/ up to date. With --prepare (npm's hook
// for `npm ci`, `npm pack`, `npm link` and installs from git) it builds the whole package.
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = join(dirname(fileURLToPath(import.meta.url)), '..')
const marker = join(root, 'node_modules', '.kobe-setup')
const onWindows = process.platform === 'win32'
const node = process.execPath
const wanted = createHash('sha256')
  .update(readFileSync(join(root, 'package-lock.json')))
  .digest('hex')

function installed() {
  return existsSync(marker) && readFileSync(marker, 'utf8') === wanted
}

function install() {
  process.stderr.write('Installing dependencies (first run, or the lock file changed)...\n')
  // npm passes its own flags on through the environment, as in `npm pack --dry-run` or `npm install --global`.
  const overrides = ['--include=dev', '--dry-run=false', '--global=false', '--location=project', '--json=false']
  const args = ['ci', '--no-audit', '--no-fund', '--loglevel=error', ...overrides]
  // On Windows npm is a batch file, which only a shell starts. No argument needs quotes.
  const result = spawnSync(onWindows ? `npm ${args.join(' ')}` : 'npm', onWindows ? [] : args, {
    shell: onWindows,
    env: { ...process.env, KOBE_SETUP_RUNNING: '1' },
    cwd: root,
    stdio: ['ignore', 2, 2],
  })
  if (result.error !== undefined) fail(`cannot start npm: ${result.error.message}`, 'Put npm on the PATH')
  if (result.status !== 0)
    fail(
      '`npm ci` failed, so nothing was started',
      'Check that the npm registry can be reached and that this folder is writable',
    )
  finishInstall()
}

function fail(problem, fix) {
  process.stderr.write(`\nkobe: ${problem}.\n${fix}, then run the same command again.\n`)
  process.exit(1)
}

function finishInstall() {
  linkOwnCommands()
  bundle()
  warmUp()
  writeFileSync(marker, wanted)
}

// `npx kobe` looks in node_modules/.bin first. With these links it neither installs anything nor prompts.
function linkOwnCommands() {
  if (onWindows) return
  const bin = join(root, 'node_modules', '.bin')
  mkdirSync(bin, { recursive: true })
  const commands = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).bin
  for (const [name, file] of Object.entries(commands)) {
    const link = join(bin, name)
    try {
      lstatSync(link)
      unlinkSync(link)
    } catch (error) {
      if (error.code !== 'ENOENT') throw error
    }
    symlinkSync(join('..', '..', file), link)
  }
}

// A changed source needs a new build. Until there is one, Kobe runs from the sources.
function bundle() {
  spawnSync(node, [join(root, 'scripts', 'bundle', 'index.ts')], { cwd: root, stdio: ['ignore', 'ignore', 2] })
}

// This only affects speed. Whatever starts next reports the same failure with a better message.
function warmUp() {
  spawnSync(node, [join(root, 'bin', 'kobe.js'), '--version'], { stdio: 'ignore' })
  spawnSync(node, [join(root, 'scripts', 'warm-cache.ts')], { cwd: root, stdio: ['ignore', 'ignore', 2] })
}

// Concurrent setups would remove each other's files, so they run one at a time. One that had to wait finds the work already done.
function alone(work) {
  const lock = join(root, '.cache', 'setup.lock')
  mkdirSync(dirname(lock), { recursive: true })
  while (!take(lock)) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200)
  try {
    work()
  } finally {
    rmSync(lock, { force: true })
  }
}

// The lock holds its owner's PID, so the lock of a killed process can be taken over.
function take(lock) {
  try {
    writeFileSync(lock, String(process.pid), { flag: 'wx' })
    return true
  } catch (error) {
    if (error.code !== 'EEXIST') throw error
    if (!isHeld(lock)) rmSync(lock, { force: true })
    return false
  }
}

function isHeld(lock) {
  try {
    const pid = Number(readFileSync(lock, 'utf8'))
    // An empty lock file was either just created, or its process was killed while creating it.
    return pid === 0 ? Date.now() - statSync(lock).mtimeMs < 5000 : process.kill(pid, 0)
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    return error.code === 'EPERM'
  }
}

function prepare() {
  // The `npm ci` above runs this hook too.
  if (process.env.KOBE_SETUP_RUNNING === '1') return
  if (!existsSync(join(root, 'node_modules', 'rolldown'))) {
    // `npm ci --omit=dev` asked for no build tools.
    if (process.env.npm_command === 'ci' && process.env.NODE_ENV === 'production') return
    alone(install)
  }
  const build = spawnSync(node, [join(root, 'scripts', 'build.ts')], { cwd: root, stdio: ['ignore', 2, 2] })
  process.exitCode = build.status ?? 1
  if (process.env.npm_command === 'ci') finishInstall()
}

if (Number.parseInt(process.versions.node, 10) < 26)
  fail(`Node.js ${process.versions.node} is too old`, 'Install Node.js 26 or later')
if (process.argv.includes('--prepare')) prepare()
else alone(() => (installed() ? bundle() : install()))
