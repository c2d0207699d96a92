import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, NODE, ROOT, start } from '../../support/run.ts'

describe.runIf(needs('kubectl'))('lease commands', () => {
  let kobe: TestKobe
  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
  })
  afterAll(() => kobe.dispose())

  const noLeases = () =>
    eventually('no lease is left', 40_000, async () => (await kobe.json<unknown[]>('list')).length === 0)
  async function applyPool(name: string, spec: object): Promise<void> {
    const pool = {
      apiVersion: 'kobe.kunobi.ninja/v1alpha1',
      kind: 'ClusterPool',
      metadata: { name, namespace: 'kobe-system' },
      spec: { backend: { type: 'embedded' }, cluster: { version: 'v1.36.3' }, ...spec },
    }
    await kubectl(kobe.hostKubeconfig, ['apply', '-f', '-'], { input: JSON.stringify(pool) })
  }

  test('an alias that looks like an ID is released, with a reminder to unset KUBECONFIG', async () => {
    await shellOk(kobe, 'kobe lease ci-small --name lease-4711 --kubeconfig k.yaml')
    const { stdout, stderr } = await shell(kobe, 'KUBECONFIG=k.yaml kobe release lease-4711')
    expect(stdout).toMatch(/^lease-\w{12} released/)
    expect(stderr).toContain('unset KUBECONFIG')
    await noLeases()
  })

  test("--quiet leaves only the command's output", async () => {
    expect(await shell(kobe, 'kobe with-lease -q ci-small -- echo hi')).toEqual({ code: 0, stdout: 'hi\n', stderr: '' })
  })

  const STUBBORN = 'trap "" TERM INT HUP; sleep 600 & echo "started $KUBECONFIG"; wait'
  test.each([
    ['ignores SIGTERM', STUBBORN, '1s', ['SIGTERM'], 137, 'still running after 1s; killing'],
    ['ignores three signals', STUBBORN, '1h', ['SIGTERM', 'SIGINT', 'SIGHUP'], 137, 'received 3 signals; killing'],
    ['dies and leaves a stubborn child', `(${STUBBORN}) & wait`, '1s', ['SIGTERM'], 143, 'killing'],
  ] as const)('with-lease cleans up after a command that %s', async (...[, script, grace, signals, code, message]) => {
    const args = ['with-lease', 'ci-small', '--grace-period', grace, '--', 'sh', '-c', script]
    const running = start(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { cwd: kobe.dir, env: kobe.env })
    const kubeconfig = await eventually('it runs', 60_000, async () => /started (\S+)\n/.exec(running.output())?.[1])
    for (const signal of signals) running.child.kill(signal)
    // Resolves only when every holder of the output pipe is gone, `sleep` included.
    expect(await running.exited).toBe(code)
    expect(running.output()).toContain(message)
    expect(existsSync(kubeconfig)).toBe(false)
    await noLeases()
  })

  test('a stalled pool ends lease and with-lease, and no request is left', async () => {
    await applyPool('no-dns', { size: 1, readinessGates: [{ type: 'DNSHealthy' }] })
    const stderr = expect.stringMatching(/pool no-dns is stalled.*\n.*DNSHealthy/)
    expect(await shell(kobe, 'kobe lease no-dns --wait-timeout 30s')).toMatchObject({ code: 8, stderr })
    expect(await shell(kobe, 'kobe with-lease no-dns --wait-timeout 30s -- true')).toMatchObject({ code: 125, stderr })
    await noLeases()
  })

  test('a wait in a log is one line, in minutes, with the deadline and a way to resume', async () => {
    await applyPool('single', { ttl: '55m', scaling: { minReady: 1, maxClusters: 1, queueTimeout: '5m' } })
    await shellOk(kobe, 'kobe lease single --name first')
    const { code, stderr } = await shell(kobe, 'kobe lease single --wait-timeout 7s')
    expect(code).toBe(5)
    expect(stderr.match(/^lease-.*/gm)).toEqual([
      expect.stringMatching(/AllLeased.* about 5\dm - the queue times out in 4m, probably before .* giving up in \ds/),
    ])
    expect(await shellOk(kobe, `kobe release first; ${/`(kobe wait [^`]+)`/.exec(stderr)?.[1]}`)).toContain('Bound')
  })
})
