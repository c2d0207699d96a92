/** `.ci/run` and the test commands, in a small repository that has the real runner and tests that fail on purpose. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { actionlintPath } from '../../../scripts/assets/actionlint.ts'
import { sharedCache } from '../../../scripts/assets/cache.ts'
import { noTimes } from '../../../scripts/tests/times.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ok, ROOT, run, until } from '../../support/run.ts'

const COPIED = [
  '.ci',
  '.gitignore',
  'package.json',
  'vitest.config.ts',
  'deploy/node-image',
  'scripts',
  'src/api',
  'src/base',
  'src/config.ts',
  'src/backends/embedded/container-engine',
  'src/backends/vkobe/versions.ts',
  'src/net',
  'src/package-root.ts',
  'src/version.ts',
  'test/support/run.ts',
]
const WRONG = `test('t', () => expect(isFirst).toBe(false))`
const WAITS = `test('t', () => { console.log('run', runs); return until('it is steady', () => !isFirst, 1) })`
const PASSES = `test('t', () => {})`

/** Each file has a name and its tests. They can read `runs` and `isFirst`. */
async function createRepository(files: Record<string, string>, inGate = Object.keys(files)) {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-gate-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(dir, path)), { recursive: true })
    writeFileSync(join(dir, path), text)
  }
  for (const path of COPIED)
    cpSync(join(ROOT, path), join(dir, path), { recursive: true, filter: (from) => !from.endsWith('.test.ts') })
  symlinkSync(join(ROOT, 'node_modules'), join(dir, 'node_modules'))
  mkdirSync(join(dir, '.cache', 'kobe'), { recursive: true })
  symlinkSync(sharedCache('.'), join(dir, '.cache', 'kobe', 'assets'))
  write('scripts/setup.js', '')
  write('src/linted.ts', 'export const one = 1\n')
  const lint = `{ lint: ['biome', 'lint', 'src/linted.ts'] }`
  write('scripts/tests/checks.ts', `export const QUICK_CHECKS = ${lint}, GATE_CHECKS = {}, DECLARATIONS_CHECK = {}`)
  const gate = JSON.stringify(inGate.map((name) => `test/${name}.test.ts`))
  write(
    'scripts/tests/gate.ts',
    `export const SLOW_GATE_FILES = ${gate}, LEFT_TO_THE_GATE = [], RUN_WHEN_CALLED_FOR = []`,
  )
  const counter = (name: string) => join(dir, '.cache', name.replaceAll('/', '-'))
  for (const [name, tests] of Object.entries(files))
    write(
      `test/${name}.test.ts`,
      `import { appendFileSync, statSync } from 'node:fs'
      import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
      import { until } from '${dir}/test/support/run.ts'
      appendFileSync('${counter(name)}', '.')
      const runs = statSync('${counter(name)}').size, isFirst = runs === 1
      ${tests}`,
    )
  const git = 'git -c user.name=test -c user.email=test@example.com -c commit.gpgSign=false'
  const commit = async () =>
    (
      await ok('sh', ['-ec', `git init -q; git add .; ${git} commit -q --allow-empty -m next; git rev-parse HEAD`], {
        cwd: dir,
      })
    ).slice(0, 8)
  await commit()
  const options = { cwd: dir, env: { XDG_CACHE_HOME: join(dir, '.cache'), NODE_OPTIONS: '' }, timeoutMs: 200_000 }
  const execute = async (program: string, args: string[]) => {
    const { code, stdout, stderr } = await run(program, args, options)
    return { code, log: stdout + stderr, last: stdout.trim().split('\n').at(-1) }
  }
  return {
    dir,
    write,
    commit,
    head: await commit(),
    runs: () => Object.keys(files).map((name) => (existsSync(counter(name)) ? readFileSync(counter(name)).length : 0)),
    ci: (...args: string[]) => execute('bash', ['.ci/run', ...args]),
    command: (...args: string[]) => execute(NODE, ['scripts/tests/index.ts', ...args]),
  }
}

test('a lint error ends the gate before the e2e tier', async () => {
  const repository = await createRepository({ 'e2e/a': PASSES })
  repository.write('src/linted.ts', 'debugger\n')
  const log = expect.stringMatching(/FAILED lint: .*noDebugger/)
  expect(await repository.ci()).toEqual({ code: 1, log, last: '0 passed, 1 failed' })
  expect(repository.runs()).toEqual([0])
})

test('a wait and a set-up that fail once pass the gate, and the machine reports them until their logs are deleted', async () => {
  const setUp = `beforeEach(() => { if (isFirst) throw new Error('the port is taken') }); ${PASSES}`
  const repository = await createRepository({ 'e2e/a': WAITS, 'e2e/b': setUp, 'e2e/c': PASSES })
  const { log, ...result } = await repository.ci()
  // The lint check of `npm test` counts too.
  expect(result, log).toEqual({ code: 0, last: '4 passed, 0 failed' })
  expect(repository.runs()).toEqual([3, 3, 1])
  expect(log).toMatch(/FLAKY test\/e2e\/a.test.ts failed .*not within 1 ms: it is steady.*run 1\n/s)
  expect(log).toMatch(/FLAKY test\/e2e\/b.test.ts failed .*the port is taken/s)
  const notices = async () => (await repository.command('unit', '--failed')).log.match(/^FLAKY /gm) ?? []
  expect(await notices()).toHaveLength(2)
  for (const path of globSync(join(repository.dir, '.cache/kobe/flaky/*'))) rmSync(path)
  expect(await notices()).toEqual([])
})

test.for<[string, Record<string, string>, number[]]>([
  ['a wrong value, although it would pass the next time', { 'e2e/a': WRONG }, [1]],
  ['a wait, and then a violated invariant', { 'e2e/a': `${WAITS}; afterAll(() => expect(isFirst).toBe(false))` }, [1]],
  ['a third file', { 'e2e/a': WAITS, 'e2e/b': WAITS, 'e2e/c': WAITS }, [1, 1, 1]],
  [
    "a test that passes only on vitest's retry",
    { 'e2e/a': `let n = 0; test('t', { retry: 1 }, () => expect(n++).toBe(1))` },
    [1],
  ],
  ['a file of another tier', { 'proofs/a': WAITS }, [1]],
  [
    'a wait beside an unhandled error',
    { 'e2e/a': WAITS, 'e2e/b': `test('t', () => { Promise.reject(new Error('lost')) })` },
    [1, 1],
  ],
  [
    'a file that fails again in its last run',
    { 'e2e/a': `test('t', () => expect.poll(() => runs, { timeout: 100 }).toBe(2))` },
    [3],
  ],
])('the gate fails with %s', async ([, files, runs]) => {
  const repository = await createRepository(files)
  const { code, log } = await repository.ci('--shard', '1/1')
  expect({ code, runs: repository.runs() }, log).toEqual({ code: 1, runs })
  expect(log).not.toContain('FLAKY')
})

test('a file that the last commit changed gets no second chance', async () => {
  const repository = await createRepository({ 'e2e/a': WAITS })
  repository.write('test/e2e/a.test.ts', `${readFileSync(join(repository.dir, 'test/e2e/a.test.ts'))}\n`)
  await repository.commit()
  expect(await repository.ci('e2e/a')).toMatchObject({
    code: 1,
    log: expect.stringContaining('changed by the last commit'),
  })
  expect(repository.runs()).toEqual([1])
})

test('other commands give no second chance; --failed runs what failed, and --repeat ends at a failure', async () => {
  const third = `test('t', () => expect(runs).not.toBe(3)); test.skip('s', () => {})`
  const { command, runs } = await createRepository({ 'e2e/a': WAITS, 'e2e/b': third })
  expect((await command('suites')).last).toBe('1 passed, 1 failed, 1 skipped')
  expect((await command('suites', '--failed')).last).toBe('1 passed, 0 failed')
  expect((await command('suites', '--failed')).log).toContain('No test of this command is left to run.')
  const repeated = await command('suites', 'b', '--repeat', '5', '--no-skips')
  expect(repeated).toMatchObject({ code: 1, log: expect.stringContaining('--no-skips accepts no skip') })
  expect(runs()).toEqual([2, 3])
})

test('--failed runs the files of an interrupted run', async () => {
  const { dir, command, runs } = await createRepository({ 'e2e/a': `test('t', () => until('never', () => !isFirst))` })
  const runner = spawn(NODE, ['scripts/tests/index.ts', 'suites'], { cwd: dir, detached: true, stdio: 'ignore' })
  await until('the file runs', () => runs()[0] === 1)
  process.kill(-runner.pid!, 'SIGINT')
  expect(await once(runner, 'exit')).toEqual([null, 'SIGINT'])
  await command('suites', '-t', 'another title')
  expect((await command('suites', '--failed')).last).toBe('1 passed, 0 failed')
})

test('the release tier resumes with the files that failed or whose paths changed', async () => {
  const { dir, command, runs, write, commit } = await createRepository({
    'release/backends/k3s/a': PASSES,
    'release/capi/a': WRONG,
    'release/capi/b': PASSES,
  })
  const { log } = await command('release')
  expect(log).toContain('k3s         has passed, and is unchanged')
  expect(log).toContain('capi        has 1 of 2 files left: test/release/capi/a.test.ts has no recorded pass')
  write('test/release/capi/a.test.ts', `${readFileSync(join(dir, 'test/release/capi/a.test.ts'))}\n`)
  await commit()
  expect((await command('release', '--resume')).log).toContain('capi        has passed, and is unchanged')
  expect(runs()).toEqual([1, 2, 1])
  write('src/backends/k3s/new.ts', '')
  await commit()
  const oneTitle = await command('release', 'k3s', '-t', 't')
  expect(oneTitle.log).toContain('k3s/a.test.ts last passed with other inputs')
  expect((await command('release', '--resume')).log).toContain('k3s         has passed, and is unchanged')
  expect(runs()).toEqual([3, 2, 1])
})

test('a recorded pass survives a new history, and counts only while its inputs have the same content', async () => {
  const { dir, command, runs, write, commit } = await createRepository({ 'release/backends/k3s/a': PASSES })
  await command('release')
  rmSync(join(dir, '.git'), { recursive: true })
  write('unrelated.txt', '')
  await commit()
  await command('release', '--resume')
  expect(runs()).toEqual([1])
  write('src/backends/k3s/new.ts', '')
  expect((await command('release', '--resume')).log).toContain('k3s/a.test.ts has inputs that are not committed')
  expect(runs()).toEqual([2])
  rmSync(join(dir, 'src/backends/k3s/new.ts'))
  await command('release', '--resume')
  expect(runs()).toEqual([2])
})

test('the pass of a release file is recorded before the next file begins', async () => {
  const findsPass = `test('t', async () => expect((await import('node:fs')).readFileSync('.cache/kobe/passes.json', 'utf8')).toContain('k3s/a'))`
  const { command } = await createRepository({ 'release/backends/k3s/a': PASSES, 'release/backends/k3s/b': findsPass })
  expect((await command('release')).last).toBe('2 passed, 0 failed')
})

test('an unhandled error records no file of its stage', async () => {
  const rejects = `test('t', () => { Promise.reject(new Error('lost')) })`
  const { dir, ci } = await createRepository({ 'e2e/a': PASSES, 'e2e/b': rejects })
  expect(await ci('--all')).toMatchObject({ code: 1 })
  expect(Object.keys(JSON.parse(readFileSync(join(dir, '.cache/kobe/passes.json'), 'utf8')))).toEqual(['lint'])
})

test('the gate adds what has changed since its pass, names what does not fit, and leaves the checkout clean', async () => {
  const files = { 'e2e/a': PASSES, 'e2e/page/a': PASSES, 'e2e/page/long': PASSES, 'e2e/runner/a': PASSES }
  const { dir, ci, runs, write, commit } = await createRepository(files, ['e2e/a'])
  write('scripts/tests/times.json', JSON.stringify({ ...noTimes(), files: { 'test/e2e/page/long.test.ts': [2700] } }))
  await ci('--all')
  expect((await ci('--list')).log).toMatch(/^The gate adds 0 files .*\n$/)
  write('src/page/app.tsx', '')
  rmSync(join(dir, '.git'), { recursive: true })
  await commit()
  const { code, log } = await ci()
  expect({ code, runs: runs() }, log).toEqual({ code: 0, runs: [2, 2, 1, 1] })
  expect(log).toMatch(/no room for 1 more file.*\n {2}test\/e2e\/page\/long.test.ts\n/)
  expect(await ok('git', ['status', '--porcelain'], { cwd: dir })).toBe('')
  write('scripts/tests/new.ts', '')
  expect((await ci('--list')).log).toMatch(/^The gate adds 2 files .*\n {2}test\/e2e\/runner\/a.test.ts\n/)
})

test('the full run resumes with the files that lack a current pass, and has passed once all have on one tree', async () => {
  const files = { 'e2e/page/a': PASSES, 'e2e/page/b': WRONG, 'e2e/pools/a': PASSES }
  const { ci, runs, write, commit } = await createRepository(files, [])
  const resume = async (...args: string[]) => (await ci('--all', '--resume', ...args)).log
  const hasPassed = 'The full run has passed on this tree.'
  expect(await ci('--all')).toMatchObject({
    code: 1,
    log: expect.stringContaining('1 lack a current pass, and 1 a pass'),
  })
  expect(await resume()).toContain(hasPassed)
  expect(await resume()).toContain('No test of this command is left to run.')
  expect(runs()).toEqual([1, 2, 1])
  write('src/core/pool/new.ts', '')
  expect(await resume()).toContain('No pass is recorded for test/e2e/pools/a.test.ts')
  await commit()
  expect(await resume()).toContain('0 lack a current pass, and 2 a pass on this tree')
  expect(runs()).toEqual([1, 2, 3])
  expect(await resume('--one-tree', '--shard=1/2')).not.toContain(hasPassed)
  expect(await resume('--one-tree', '--shard=2/2')).toContain(hasPassed)
  expect(runs()).toEqual([2, 3, 3])
})

test('the full run records a file that passes its second chance, and forgets one that fails', async () => {
  const second = `test('t', () => expect(isFirst).toBe(true))`
  const { ci } = await createRepository({ 'e2e/a': WAITS, 'e2e/b': second })
  expect((await ci('--all')).log).toContain('The full run has passed on this tree.')
  await ci('--all', 'e2e/b')
  expect((await ci('--all', '--resume', '--list')).log).toBe('test/e2e/b.test.ts\n')
})

test('npm test prints progress and failures but no passed test, and the time of one file can be renewed', async () => {
  const passes = `test('passes quietly', () => console.log('chatter'))`
  const { dir, command } = await createRepository({ 'smoke/a': passes, 'smoke/b': passes, 'smoke/c': WRONG })
  const { log } = await command('test')
  expect(log).toMatch(/3 of 3 files finished.*FAILED test\/smoke\/c.*expected true to be false/s)
  expect(log).not.toMatch(/passes quietly|chatter/)
  await ok(NODE, ['scripts/record-times.ts', 'smoke/a'], { cwd: dir })
  const { files } = JSON.parse(readFileSync(join(dir, 'scripts/tests/times.json'), 'utf8'))
  expect(Object.keys(files)).toEqual(['test/smoke/a.test.ts'])
})

test.runIf(needs('actionlint'))('actionlint accepts the workflow', async () => {
  expect(await ok(actionlintPath(), ['.github/workflows/ci.yaml'], { cwd: ROOT })).toBe('')
})
