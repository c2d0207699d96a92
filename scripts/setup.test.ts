import { execFile } from 'node:child_process'
import { chmod, copyFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { afterEach, beforeEach, expect, test } from 'vitest'

const run = promisify(execFile)
let root: string

/** Creates a checkout with nothing installed, and a fake `npm` that logs when it starts and ends. */
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'kobe-setup-'))
  for (const folder of ['scripts', 'tools', 'bin']) await mkdir(join(root, folder))
  await copyFile(join(import.meta.dirname, 'setup.js'), join(root, 'scripts', 'setup.js'))
  await writeFile(join(root, 'package.json'), '{"type":"module","bin":{}}')
  await writeFile(join(root, 'package-lock.json'), '{}')
  const npm = ['#!/bin/sh', 'echo begin >> log', 'mkdir -p node_modules', 'echo end >> log', '']
  await writeFile(join(root, 'tools', 'npm'), npm.join('\n'))
  await chmod(join(root, 'tools', 'npm'), 0o755)
})
afterEach(() => rm(root, { recursive: true, force: true }))

const setUp = (env: object = {}, ...args: string[]) =>
  run(process.execPath, [join(root, 'scripts', 'setup.js'), ...args], {
    env: { PATH: [join(root, 'tools'), '/usr/bin', '/bin'].join(delimiter), ...env },
  })
const log = () => readFile(join(root, 'log'), 'utf8')

test('several set-ups at once install once, one after another', async () => {
  await Promise.all([setUp(), setUp(), setUp()])
  expect(await log()).toBe('begin\nend\n')
})

test('a killed setup does not block the next one', async () => {
  await mkdir(join(root, '.cache'))
  await writeFile(join(root, '.cache', 'setup.lock'), '99999999')
  await setUp()
  expect(await log()).toBe('begin\nend\n')
})

test('a changed lock file triggers a new install', async () => {
  await setUp()
  await writeFile(join(root, 'package-lock.json'), '{"changed":true}')
  await setUp()
  expect(await log()).toBe('begin\nend\nbegin\nend\n')
})

test('an npm that cannot be started is not blamed on the network', async () => {
  await expect(setUp({ PATH: join(root, 'bin') })).rejects.toThrow('cannot start npm: spawnSync npm ENOENT')
})

test('on Windows, npm is started through the shell', async () => {
  const comspec = join(root, 'tools', 'cmd.exe')
  await writeFile(comspec, '#!/bin/sh\necho "$@" > log\nmkdir node_modules\n', { mode: 0o755 })
  const NODE_OPTIONS = "--import=data:text/javascript,Object.defineProperty(process,'platform',{value:'win32'})"
  await setUp({ comspec, NODE_OPTIONS })
  expect(await log()).toContain('npm ci --no-audit')
})

test.each([
  ['the set-up', () => [join(root, 'scripts', 'setup.js')]],
  ["npm's prepare hook", () => [join(root, 'scripts', 'setup.js'), '--prepare']],
  ['the launcher', () => [join(import.meta.dirname, '..', 'bin', 'kobe.js'), '--version']],
])('%s tells an older Node.js what to install, and installs nothing', async (_, args) => {
  const older = "--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'24.18.1'})"
  await expect(run(process.execPath, [older, ...args()], { env: { PATH: join(root, 'tools') } })).rejects.toMatchObject(
    {
      code: 1,
      stderr: expect.stringMatching(/Node.js 24.18.1 is too old.*install Node.js 26/is),
    },
  )
  await expect(log()).rejects.toThrow('ENOENT')
})
