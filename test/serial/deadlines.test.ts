/** What Kobe promises to do within a stated time. Other tests on the same machine would distort it. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CLUSTER_INSTANCES } from '../../src/api/v1alpha1/resources.ts'
import { type ClosableKubeClient, createKubeClient } from '../../src/kube/client/kube-client.ts'
import { createTestKobe, type TestKobe } from '../support/harness/kobe.ts'
import { needs } from '../support/needs.ts'
import { eventually, KUBECTL, kubectl, NODE, ROOT, type Running, start } from '../support/run.ts'
import { say } from '../support/say.ts'

interface Lease {
  id: string
  kubeconfigPath: string
  cluster_name: string
  expires_at: string
}

describe.runIf(needs('kubectl'))('deadlines', () => {
  let kobe: TestKobe
  let operator: Running
  let host: ClosableKubeClient

  beforeAll(async () => {
    kobe = createTestKobe()
    operator = await kobe.up()
    host = createKubeClient({ kubeconfigPath: kobe.hostKubeconfig })
  })
  afterAll(async () => {
    host?.close()
    await kobe.dispose()
  })

  const members = async () => (await host.list(CLUSTER_INSTANCES, { namespace: 'kobe-system' })).items
  const uids = async () => (await members()).map(({ metadata }) => metadata.uid).sort()
  const warm = (deadlineMs: number, without: readonly string[] = []) =>
    eventually('two warm members and nothing else', deadlineMs, async () => {
      const all = await members()
      const ready = all.filter(({ metadata, status }) => status?.phase === 'Ready' && !without.includes(metadata.uid))
      return all.length === 2 && ready.length === 2
    })

  async function watching({ kubeconfigPath }: Lease): Promise<Running> {
    const args = ['--kubeconfig', kubeconfigPath, 'get', 'configmaps', '-n', 'default', '--watch', '-o', 'name']
    const watch = start(KUBECTL, args, { env: kobe.env })
    await eventually('the watch shows what is there', 60_000, async () => watch.output().includes('kube-root-ca.crt'))
    return watch
  }

  test('a release cuts an open watch within a second, and the cluster is replaced within 5 s', async () => {
    const lease = await kobe.json<Lease>('lease', 'ci-small')
    const watch = await watching(lease)
    await kobe.cliOk('release', lease.id)
    const before = performance.now()
    await watch.exited
    const after = performance.now() - before
    say(`cut ${Math.round(after)} ms after the release had been answered`)
    expect(after).toBeLessThan(1_000)
    await warm(5_000)
  })

  test('an open watch is cut within a second of the expiry', async () => {
    const lease = await kobe.json<Lease>('lease', 'ci-small', '--ttl', '10s')
    const { expires_at } = (await kobe.json<Lease[]>('list')).find(({ id }) => id === lease.id)!
    await (await watching(lease)).exited
    const after = Date.now() - Date.parse(expires_at)
    say(`cut ${after} ms after ${expires_at}`)
    expect(after).toBeGreaterThanOrEqual(0)
    expect(after).toBeLessThan(1_000)
  })

  test('after kill -9, a second operator takes over in at most 20 s and nothing is doubled', async () => {
    await warm(60_000)
    const where = ['--kubeconfig', kobe.hostKubeconfig, '--state-dir', kobe.stateDir]
    const args = [`${ROOT}/bin/kobe.js`, 'operator', ...where, '--http-port', '0', '--https-port', '0']
    const second = start(NODE, args, { cwd: kobe.dir, env: kobe.env })
    try {
      await eventually('the second operator waits', 60_000, async () => second.output().includes('waiting to lead'))
      const before = await uids()
      operator.child.kill('SIGKILL')
      await operator.exited
      const killedAt = Date.now()
      await eventually('the second operator leads', 20_000, async () => second.output().includes('started leading'))
      say(`the second operator led after ${Date.now() - killedAt} ms`)
      expect(await uids()).toEqual(before)
      const all = ['clusterinstance', '-n', 'kobe-system', '--all', '--wait=false']
      await kubectl(kobe.hostKubeconfig, ['delete', ...all], { env: kobe.env })
      await warm(60_000, before)
    } finally {
      second.child.kill('SIGTERM')
      await second.exited
    }
  })
})
