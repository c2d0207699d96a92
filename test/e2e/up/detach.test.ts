/** A script that starts Kobe, uses it and stops it. The tests share one state directory, and run in order. */
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { identify } from '../../../src/backends/embedded/processes/process-identity.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { eventually, NODE, ROOT, start } from '../../support/run.ts'

const kobe = createTestKobe()
const UP = 'kobe up --detach --http-port 0 --https-port 0'
afterAll(() => kobe.dispose())

describe('kobe up --detach', { timeout: 240_000 }, () => {
  test('a failed start reports its cause and its log', async () => {
    const taken = createServer().listen(0, '127.0.0.1')
    await once(taken, 'listening')
    const { port } = taken.address() as AddressInfo
    const result = await shell(kobe, `kobe up --detach --http-port ${port} --https-port 0`).finally(() => taken.close())
    expect(result.code).not.toBe(0)
    expect(result.stderr).toMatch(new RegExp(`${port}.*Kobe did not start; its log is \\S+up\\.log`, 's'))
    expect(readFileSync(join(kobe.stateDir, 'up.log'), 'utf8')).toContain(String(port))
  })

  test('SIGTERM to npx stops a Kobe in the foreground, and the end of npx does not stop a detached one', async () => {
    const own = createTestKobe()
    onTestFinished(() => own.dispose())
    await shellOk(
      own,
      `mkdir -p node_modules/.bin; echo {} >package.json; ln -s '${ROOT}/bin/kobe.js' node_modules/.bin/kobe`,
    )
    const args = ['--no', '--offline', 'kobe', 'up', '--http-port', '0', '--https-port', '0']
    const npx = start('npx', args, { cwd: own.dir, env: own.env })
    await eventually('Kobe is ready', 60_000, async () => npx.output().includes('Ctrl-C stops everything'))
    npx.child.kill('SIGTERM')
    await eventually('Kobe has stopped', 30_000, async () => npx.output().includes('Everything is stopped'))
    await shellOk(own, `npx ${args.join(' ')} --detach && kobe lease ci-small && kobe status`)
  })

  test.each(['SIGTERM', 'SIGKILL'] as const)('a start that gets %s leaves no process', async (signal) => {
    const own = createTestKobe()
    onTestFinished(() => own.dispose())
    // The start cannot finish, because the member waits for a gate that never passes.
    const spec = { size: 1, readinessGates: [{ type: 'CRDExists', name: 'nope.example.com' }] }
    writeFileSync(join(own.dir, 'pool.json'), JSON.stringify({ kind: 'ClusterPool', spec }))
    const args = [join(ROOT, 'bin', 'kobe.js'), ...UP.split(' ').slice(1), '--pool-file=pool.json']
    const starter = start(NODE, args, { cwd: own.dir, env: own.env })
    const member = join(own.stateDir, 'members', 'pool-ci-small-1', 'ready.json')
    await eventually('a member runs', 60_000, async () => existsSync(member))
    const pids = [
      JSON.parse(readFileSync(join(own.stateDir, 'up.json'), 'utf8')).pid,
      JSON.parse(readFileSync(member, 'utf8')).process.pid,
    ]
    starter.child.kill(signal)
    await starter.exited
    await eventually('its processes have ended', 45_000, async () =>
      (await Promise.all(pids.map(identify))).every((found) => found === undefined),
    )
  })

  test('two starts at once give one Kobe, and a client that came first waits for it', async () => {
    const args = [
      join(ROOT, 'bin', 'kobe.js'),
      'with-lease',
      '--wait-timeout',
      '3min',
      '--',
      'echo',
      'ran',
      '-o',
      'json',
    ]
    const early = start(NODE, args, { cwd: kobe.dir, env: kobe.env })
    await eventually('the client waits', 120_000, async () => early.output().includes('waiting for `kobe up`'))
    const [first, second] = (await Promise.all([shellOk(kobe, UP), shellOk(kobe, UP)])).sort()
    expect(first).toContain('Kobe is already running')
    expect(second).toMatch(/Kobe is ready.*in the background.*up\.log.*`kobe down` stops it/s)
    expect(await early.exited, early.output()).toBe(0)
    expect(early.output()).toContain('ran -o json')
    await kobe.cliOk('wait', 'pool', 'ci-small', '--for', 'ready=2', '--timeout', '2m')
  })

  test('kobe down stops it from a subfolder, but does not purge it from there', async () => {
    mkdirSync(join(kobe.dir, 'sub'))
    const purge = await shell(kobe, 'cd sub; kobe down --purge')
    expect(purge).toMatchObject({ code: 2, stderr: expect.stringContaining('--state-dir') })
    expect(await shellOk(kobe, 'cd sub; kobe down')).toBe('Stopped; the state is kept.\n')
    expect(existsSync(join(kobe.stateDir, 'up.json'))).toBe(false)
  })

  test('with kept state, it returns only when the warm members serve again', async () => {
    const members = join(kobe.stateDir, 'members')
    const serving = () => readdirSync(members).filter((name) => existsSync(join(members, name, 'ready.json')))
    expect(await shellOk(kobe, UP)).toContain('Kobe is ready')
    expect(serving()).not.toEqual([])
  })

  test('options that the running Kobe lacks are named, and the exit code stays', async () => {
    const { code, stderr } = await shell(kobe, `${UP} --strict --demo nodes --state-dir .kobe`)
    expect([code, stderr]).toEqual([0, expect.stringContaining('cannot apply --strict, --demo;')])
  })

  test('--strict keeps the edits of the pool, and returns when only strict members are free', async () => {
    const ref = { name: 'ci-small', namespace: 'kobe-system' }
    const host = createKubeClient({ kubeconfigPath: kobe.hostKubeconfig })
    onTestFinished(() => host.close())
    const spec = { size: 3, cluster: { version: 'v1.35.2' } }
    await host.patch(CLUSTER_POOLS, ref, { type: 'merge', body: { spec } })
    await shellOk(kobe, `kobe wait pool ci-small --for ready=3; kobe down; ${UP} --strict`)
    const free = (await host.list(CLUSTER_INSTANCES)).items.filter(({ status }) => status?.phase === 'Ready')
    expect(new Set(free.map(({ status }) => status?.createdWith?.backend?.embedded?.strict))).toEqual(new Set([true]))
    expect(await host.get(CLUSTER_POOLS, ref)).toMatchObject({ spec })
  })

  const httpsPort = (): number => JSON.parse(readFileSync(join(kobe.stateDir, 'settings.json'), 'utf8')).httpsPort

  test('port 0 gives way to another program, and names the leases that need a new kubeconfig', async () => {
    const { id } = await kobe.json<{ id: string }>('lease', 'ci-small', '--kubeconfig', 'lease.yaml')
    await kobe.cliOk('down')
    const taken = createServer().listen(httpsPort(), '127.0.0.1')
    await once(taken, 'listening')
    const { code, stderr } = await shell(kobe, UP).finally(() => taken.close())
    expect([code, stderr]).toEqual([0, expect.stringMatching(new RegExp(`is taken.*no longer work.*${id}`, 's'))])
    await kobe.cliOk('wait', 'lease', id, '--kubeconfig', 'lease.yaml')
    expect(readFileSync(join(kobe.dir, 'lease.yaml'), 'utf8')).toContain(`:${httpsPort()}/connect`)
  })

  test('the doctor tries the public URL', async () => {
    let isForwarded = false
    const proxy = createServer((socket) => {
      if (isForwarded) pipeline(socket, connect(httpsPort(), '127.0.0.1'), socket, () => undefined)
      else socket.destroy()
    }).listen(0, '127.0.0.1')
    onTestFinished(() => {
      proxy.close()
    })
    await once(proxy, 'listening')
    await shellOk(kobe, `kobe down; ${UP} --public-url https://127.0.0.1:${(proxy.address() as AddressInfo).port}`)
    expect(await kobe.cli('doctor')).toMatchObject({ code: 14, stdout: expect.stringMatching(/warning .*public URL/) })
    isForwarded = true
    expect(await kobe.cliOk('doctor')).toMatch(/ok .*public URL/)
  })
})
