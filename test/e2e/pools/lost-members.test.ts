/** Members that hang, or whose state folder is lost, under an operator whose objects live in another cluster. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { probeTimeoutMs } from '../../../src/backends/embedded/lifecycle/health-probe.ts'
import { PROBE_FRESH_MS } from '../../../src/core/lease/queue-view.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { startWorldHost, type WorldHost } from '../../support/harness/operator-world.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, type Running } from '../../support/run.ts'
import { say } from '../../support/say.ts'

interface Lease {
  id: string
  kubeconfigPath: string
}

describe.runIf(needs('kubectl'))('embedded members', () => {
  let server: WorldHost
  let kobe: TestKobe
  /** Another operator with its own state folder. Its folder also holds the kubeconfig of the host. */
  let other: TestKobe
  let running: Running
  const hostKubeconfig = () => join(other.dir, 'host.yaml')
  const host = (...args: string[]) => kubectl(hostKubeconfig(), ['-n', 'kobe-system', ...args], { env: kobe.env })
  const statusOf = async ({ id }: Lease) => JSON.parse(await host('get', 'clusterlease', id, '-o', 'json')).status

  async function workingLease(): Promise<Lease> {
    const lease = await kobe.json<Lease>('lease', 'ci-small')
    await kubectl(lease.kubeconfigPath, ['create', 'configmap', 'work'], { env: kobe.env })
    return lease
  }

  async function expectEnded(lease: Lease, alsoLost: readonly string[] = []): Promise<void> {
    const start = performance.now()
    await eventually('the lease ends', 10_000, async () => (await statusOf(lease)).phase === 'Released')
    say(`ended after ${Math.round(performance.now() - start)} ms: ${(await statusOf(lease)).message}`)
    expect(await kobe.cliOk('explain', 'lease', lease.id, '-o', 'wide')).toMatch(
      /is lost: its files are gone from the state folder/,
    )
    // Each loss is noticed by itself, and an idle member can still be leased until then.
    await eventually('no lost member is Ready', 30_000, async () => {
      const ready = await host(
        'get',
        'clusterinstance',
        '-o=jsonpath={.items[?(@.status.phase=="Ready")].metadata.name}',
      )
      return !ready.split(' ').some((name) => alsoLost.includes(name))
    })
    await workingLease()
  }

  beforeAll(async () => {
    server = await startWorldHost()
    other = createTestKobe()
    writeFileSync(hostKubeconfig(), server.kubeconfig)
    kobe = createTestKobe({ hostKubeconfig: hostKubeconfig() })
    running = await kobe.up()
  })
  afterAll(async () => {
    await Promise.all([kobe.dispose(), other.dispose()])
    await server.stop()
  })

  test('a lease does not wait for the probe of a member that hangs', async () => {
    await kobe.cliOk('wait', 'pool', 'ci-small', '--for', 'ready=2')
    const pidOf = (name: string): number =>
      JSON.parse(readFileSync(join(kobe.stateDir, 'members', name, 'ready.json'), 'utf8')).process.pid
    const pid = pidOf('pool-ci-small-1')
    process.kill(pid, 'SIGSTOP')
    onTestFinished(() => {
      process.kill(pid, 'SIGCONT')
    })
    // A probe that passed just before the stop is trusted for two seconds.
    const stoppedAt = Date.now()
    await eventually('the last probe is stale', 10_000, async () => Date.now() > stoppedAt + PROBE_FRESH_MS)
    const { id } = await workingLease()
    const { metadata, status } = JSON.parse(await host('get', 'clusterlease', id, '-o', 'json'))
    expect(Date.parse(status.boundAt) - Date.parse(metadata.creationTimestamp)).toBeLessThan(probeTimeoutMs)
  })

  test('leases end with the reason when the files are deleted under a running operator', async () => {
    const lease = await workingLease()
    await kobe.cliOk('wait', 'pool', 'ci-small', '--for', 'ready=2')
    const members = readdirSync(join(kobe.stateDir, 'members'))
    rmSync(join(kobe.stateDir, 'members'), { recursive: true, maxRetries: 5 })
    await expectEnded(lease, members)
  })

  test('leases end with the reason when the operator restarts without its state folder', async () => {
    const lease = await workingLease()
    await kobe.cliOk('down')
    rmSync(kobe.stateDir, { recursive: true })
    running = await kobe.up()
    await expectEnded(lease)
  })

  test('an operator with the wrong state folder does not end leases whose clusters still run', async () => {
    const lease = await workingLease()
    running.child.kill('SIGKILL')
    await running.exited
    await other.up(['--host-kubeconfig', hostKubeconfig()])
    await eventually('the pool says why', 60_000, async () => (await host('get', 'cp')).includes('check --state-dir'))
    expect((await statusOf(lease)).phase).toBe('Bound')
  })
})
