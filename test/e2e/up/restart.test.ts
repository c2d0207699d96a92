/** The operator is killed and started again; clusters and leases go on. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import { CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { poolSettled } from '../../support/harness/pool-settled.ts'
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
    await poolSettled(kobe, 'ci-small', { ready: 2, leased: 1 })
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
    await using cleanup = new AsyncDisposableStack()
    const client = cleanup.adopt(createKubeClient({ kubeconfigPath: kobe.hostKubeconfig }), (it) => it.close())
    const leases = createInformer(client, CLUSTER_LEASES)
    await leases.start(cleanup.adopt(new AbortController(), (it) => it.abort()).signal)
    const live = () =>
      leases.list().filter(({ status }) => status?.phase !== 'Released' && status?.phase !== 'Recycling')

    /** Kills the operator as soon as a watch shows the moment, starts it again, and returns the lease's name. */
    async function killWhen(isMoment: (lease: ClusterLease) => boolean, ...command: string[]): Promise<string> {
      let seen: string | undefined
      const stopWatching = leases.on(({ object }) => {
        if (seen !== undefined || !isMoment(object)) return
        seen = object.metadata.name
        running.child.kill('SIGKILL')
      })
      await kobe.cli(...command)
      const name = await eventually('the watch shows the moment', 40_000, async () => seen)
      stopWatching()
      await running.exited
      expect(running.child.signalCode).toBe('SIGKILL')
      running = await kobe.up()
      return name
    }

    const earlier: string[] = []
    for (const isMoment of [() => true, ({ status }: ClusterLease) => status?.phase === 'Bound']) {
      const isNew = (lease: ClusterLease) => !earlier.includes(lease.metadata.name) && isMoment(lease)
      const id = await killWhen(isNew, 'lease', 'ci-small', '--no-wait')
      earlier.push(id)
      await expect
        .poll(live, { timeout: 40_000 })
        .toMatchObject([{ metadata: { name: id }, status: { phase: 'Bound' } }])
      await killWhen(({ metadata, status }) => metadata.name === id && status?.phase === 'Released', 'release', id)
      await poolSettled(kobe, 'ci-small', { ready: 2, leased: 0 })
      expect(live()).toEqual([])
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
})
