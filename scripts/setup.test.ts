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

test('builds with the running Node.js where the downloaded one does not start, as on Alpine', async () => {
  const bin = join(root, 'node_modules', 'node', 'bin')
  await mkdir(bin, { recursive: true })
  await mkdir(join(root, 'node_modules', 'rolldown'))
  await writeFile(join(bin, 'node'), '#!/no/such/loader\n', { mode: 0o755 })
  await writeFile(join(root, 'scripts', 'build.ts'), "console.log('built')")
  expect((await setUp({}, '--prepare')).stderr).toBe('built\n')
})

test('an older Node.js is told what to install if npm could not download one, and the next run tries again', async () => {
  const NODE_OPTIONS = "--import=data:text/javascript,Object.defineProperty(process.versions,'node',{value:'20.19.0'})"
  await expect(setUp({ NODE_OPTIONS })).rejects.toThrow('npm could not download it.\nInstall Node.js 24')
  await setUp()
  expect(await log()).toBe('begin\nend\nbegin\nend\n')
})

test('the Node.js of a clone is optional, stays out of the package, and is the one that the archives have for all platforms', async () => {
  const read = (path: string) => readFile(join(import.meta.dirname, path), 'utf8')
  const locked = JSON.parse(await read('../package-lock.json')).packages['node_modules/node']
  expect(locked).toMatchObject({ dev: true, optional: true })
  expect(await read('archive/build-archive.ts')).toContain(`NODE_VERSION = '${locked.version}'`)
})
