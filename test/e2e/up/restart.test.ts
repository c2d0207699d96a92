/** The operator is killed and started again; clusters and leases go on. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, type Running } from '../../support/run.ts'
import { say } from '../../support/say.ts'

interface Lease {
  id: string
  kubeconfigPath: string
  cluster_name: string
}

describe.runIf(needs('kubectl'))('kill -9 of the operator', () => {
  let kobe: TestKobe
  let running: Running

  beforeEach(async () => {
    kobe = createTestKobe()
    running = await kobe.up()
  })
  afterEach(() => kobe.dispose())

  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, args, { env: kobe.env })
  const uids = async () =>
    (await host('get', 'clusterinstance,clusterlease', '-n', 'kobe-system', '-o', 'jsonpath={.items[*].metadata.uid}'))
      .split(' ')
      .sort()
  const kill9 = async () => {
    running.child.kill('SIGKILL')
    await running.exited
  }

  test('then a new start: same clusters, same leases, still usable', async () => {
    const lease = await kobe.json<Lease>('lease', 'ci-small')
    await kubectl(lease.kubeconfigPath, ['create', 'namespace', 'kept'], { env: kobe.env })
    await eventually('the pool is warm again', 40_000, async () =>
      /ci-small +Healthy +2 +1/.test(await kobe.cliOk('status')),
    )
    const before = await uids()
    await kill9()
    say('killed; starting again')
    running = await kobe.up()
    expect(running.output()).toContain('was still running')
    expect(await uids()).toEqual(before)
    const seen = await kubectl(lease.kubeconfigPath, ['get', 'namespace', 'kept', '-o', 'name'], { env: kobe.env })
    expect(seen).toContain('kept')
    expect(await kobe.cliOk('list')).toContain(lease.id)
  })

  test('at several moments of a lease: nothing is lost and nothing is doubled', async () => {
    for (const delayMs of [0, 20, 60, 150]) {
      const asking = kobe.cli('lease', 'ci-small', '--no-wait', '-o', 'json')
      await new Promise((resolve) => setTimeout(resolve, delayMs))
      await kill9()
      const answer = await asking
      running = await kobe.up()
      if (answer.code === 0) {
        const { id }: Lease = JSON.parse(answer.stdout)
        await eventually(`${id} is bound`, 40_000, async () => {
          const leases = await kobe.json<{ id: string; phase: string }[]>('list')
          return leases.find((lease) => lease.id === id)?.phase === 'Bound'
        })
      }
      await releaseAll()
      await expectSettled()
    }
  })

  test('and everything else: after a start the state of the folder is served again', async () => {
    const lease = await kobe.json<Lease>('lease', 'ci-small')
    await kubectl(lease.kubeconfigPath, ['create', 'namespace', 'kept'], { env: kobe.env })
    running.child.kill('SIGINT')
    expect(await running.exited).toBe(0)
    running = await kobe.up()
    const seen = await eventually('the leased cluster answers', 40_000, () =>
      kubectl(lease.kubeconfigPath, ['get', 'namespace', 'kept', '-o', 'name'], { env: kobe.env }),
    )
    expect(seen).toContain('kept')
  })

  async function releaseAll(): Promise<void> {
    for (const { id } of await kobe.json<Lease[]>('list')) await kobe.cliOk('release', id)
  }

  async function expectSettled(): Promise<void> {
    await eventually('two warm members and nothing else', 40_000, async () => {
      const items: { status?: { phase?: string } }[] = JSON.parse(
        await host('get', 'clusterinstance', '-n', 'kobe-system', '-o', 'json'),
      ).items
      return items.length === 2 && items.every((item) => item.status?.phase === 'Ready')
    })
  }
})
