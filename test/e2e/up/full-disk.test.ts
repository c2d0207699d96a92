import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { createTestKobe, ON_REAL_HOST, type TestKobe } from '../../support/harness/kobe.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, NODE, ROOT, run, start } from '../../support/run.ts'

const canMount = needs('root') && !ON_REAL_HOST

let kobe: TestKobe
beforeEach(() => {
  kobe = createTestKobe()
})
afterEach(() => kobe.dispose())

test("--purge leaves the user's own files in the state directory, and the working directory", async () => {
  await shellOk(kobe, 'mkdir -p mine/tls; touch mine/.kobe-state mine/notes.txt; kobe down --purge --state-dir mine')
  expect(readdirSync(join(kobe.dir, 'mine'))).toEqual(['notes.txt'])
  await shellOk(kobe, 'cd mine; mv notes.txt .kobe-state; kobe down --purge --state-dir .')
  expect(readdirSync(join(kobe.dir, 'mine'))).toEqual([])
})

test.each(['down --purge', 'up --http-port 0 --https-port 0'])(
  "kobe %s refuses the user's own tls folder",
  async (args) => {
    const result = await shell(kobe, `mkdir -p mine/tls; echo k > mine/tls/prod.key; kobe ${args} --state-dir mine`)
    expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining('overwrite or delete tls in it') })
    expect(readdirSync(join(kobe.dir, 'mine'), { recursive: true })).toEqual(['tls', 'tls/prod.key'])
  },
)

describe.skipIf(!canMount)('a tmpfs as the state directory', () => {
  const mount = (size: string) => shellOk(kobe, `mkdir .kobe; mount -t tmpfs -o size=${size} tmpfs .kobe`)
  const fill = () => shell(kobe, 'cat /dev/zero > .kobe/filler')
  /** Unmounting fails while any process has a file open there. */
  const expectNoProcess = () => shellOk(kobe, 'umount .kobe')
  afterEach(async () => {
    await kobe.cli('down')
    await run('umount', ['-l', kobe.stateDir])
  })

  test('1 MiB: kobe up names the cause and starts nothing', async () => {
    await mount('1m')
    const { code, stderr } = await shell(kobe, 'kobe up --http-port 0 --https-port 0')
    expect(code).toBe(6)
    expect(stderr).toMatch(/^kobe: not enough disk space.*\n.*1\.0 MiB is free/)
    expect(readdirSync(kobe.stateDir).sort()).toEqual(['.gitignore', '.kobe-state'])
    await shellOk(kobe, 'kobe down --purge')
    await expectNoProcess()
  })

  test('filled later: kobe up reports it, stops cleanly and keeps the lease', async () => {
    await mount('32m')
    const running = await kobe.up()
    await shellOk(kobe, 'kobe lease ci-small --kubeconfig k; kubectl --kubeconfig k create namespace kept')
    await fill()
    await eventually('the cause is printed', 30_000, async () => running.output().includes('is full'))
    expect(await kobe.cliOk('status')).toMatch(/^error: The disk of Kobe's state is full/)
    const { endpoint } = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
    expect(await (await fetch(`${endpoint}/metrics`)).text()).toContain('kobe_disk_free_bytes{disk="state"} 0\n')
    const ready = await fetch(`${endpoint}/readyz`)
    expect([ready.status, await ready.text()]).toEqual([503, expect.stringMatching(/^disk: .* is full/)])
    // Small writes may still fit into the part of the write-ahead log that exists.
    await eventually('a lease names the disk', 60_000, async () => {
      const { stderr } = await kobe.cli(
        'lease',
        'ci-small',
        '--print',
        '--wait-timeout=1s',
        `--metadata=a=${'x'.repeat(100_000)}`,
      )
      return /^kobe: The disk of Kobe's state is full/m.test(stderr)
    })
    const args = ['lease', 'ci-small', `--metadata=a=${'x'.repeat(100_000)}`]
    const patient = start(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { cwd: kobe.dir, env: kobe.env })
    await eventually('a lease that retries says why', 20_000, async () =>
      /is full.*; retrying/.test(patient.output()),
    ).finally(() => patient.child.kill('SIGKILL'))
    expect(await kobe.cli('doctor')).toMatchObject({ code: 13, stdout: expect.stringContaining('DiskFull') })
    running.child.kill('SIGINT')
    expect(await running.exited, running.output()).toBe(0)
    await shellOk(kobe, 'rm .kobe/filler; cp -a .kobe copy')
    await expectNoProcess()
    await shellOk(kobe, 'rmdir .kobe; mv copy .kobe')
    await kobe.up()
    await eventually('the cluster is back', 30_000, () => shellOk(kobe, 'kubectl --kubeconfig k get namespace kept'))
  })

  test('filled during the start: kobe up ends with the cause', async () => {
    await mount('32m')
    // The log is as good as full from its first line, so unwritten lines are pending at the end.
    await shellOk(kobe, 'ln -s /dev/full .kobe/operator.log')
    const args = ['up', '--http-port', '0', '--https-port', '0']
    const running = start(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { cwd: kobe.dir, env: kobe.env })
    await eventually('the host API is up', 60_000, async () => existsSync(kobe.hostKubeconfig))
    // Otherwise the start could be over before the disk is full.
    running.child.kill('SIGSTOP')
    await fill().finally(() => running.child.kill('SIGCONT'))
    expect(await running.exited, running.output()).toBe(6)
    expect(running.output()).toContain('not enough disk space')
    await expectNoProcess()
  })

  test('full after a crash: kobe up --detach names the cause, and kobe down stops every process', async () => {
    await mount('32m')
    const running = await kobe.up()
    running.child.kill('SIGKILL')
    await running.exited
    await fill()
    expect(await kobe.cli('up', '--detach')).toMatchObject({
      code: 6,
      stderr: expect.stringContaining('not enough disk space'),
    })
    expect(await shellOk(kobe, 'kobe down')).toContain('Stopped 3 ')
    expect(existsSync(join(kobe.stateDir, 'host'))).toBe(true)
    await expectNoProcess()
  })
})
