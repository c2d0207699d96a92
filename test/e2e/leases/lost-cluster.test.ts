/** What the holder of a lease and an administrator see when a cluster is down, lost or held up. */
import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { EVENTS, SECRETS } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { findCondition } from '../../../src/api/v1alpha1/conditions.ts'
import { CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { type FakeK3sHost, namespace, startFakeK3sHost } from '../../support/fakes/fake-k3s-host.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, kubectl, run } from '../../support/run.ts'

interface Lease {
  id: string
  cluster_name: string
  kubeconfigPath: string
}

const POLL = { timeout: 60_000, interval: 250 }
const EMBEDDED = { backend: { type: 'embedded' } }
const K3S = { backend: { type: 'k3s' }, readinessGates: [{ type: 'AddonsReady' }] }

describe.runIf(needs('kubectl'))('a lease', { timeout: 180_000 }, () => {
  let fake: FakeK3sHost
  let kobe: TestKobe
  let files: TestKobe
  const hostKubeconfig = () => join(files.dir, 'host.yaml')
  const host = (...args: string[]) => kubectl(hostKubeconfig(), ['-n', namespace, ...args], { env: kobe.env })
  const stored = ({ id }: Lease) => fake.client.get(CLUSTER_LEASES, { namespace, name: id })
  const listed = async ({ id }: Lease) => (await kobe.json<Lease[]>('list', '--all')).find((lease) => lease.id === id)
  const guest = ({ kubeconfigPath }: Lease, ...args: string[]) =>
    run(KUBECTL, ['--kubeconfig', kubeconfigPath, ...args], { env: kobe.env })
  /** kubectl reports a failed discovery differently from a failed request. */
  const withoutCache = () => `--cache-dir=${join(kobe.dir, randomUUID())}`

  async function makePool(name: string, spec: object, cluster: object = {}): Promise<void> {
    const pool = {
      apiVersion: 'kobe.kunobi.ninja/v1alpha1',
      kind: 'ClusterPool',
      metadata: { name, namespace },
      spec: { size: 1, maxClusters: 1, cluster: { version: 'v1.34.3+k3s1', ...cluster }, ...spec },
    }
    await kubectl(hostKubeconfig(), ['create', '--validate=false', '-f', '-'], {
      env: kobe.env,
      input: JSON.stringify(pool),
    })
  }

  async function startK3s(pool: string, cluster: object = {}) {
    await makePool(pool, K3S, { expose: { exposeType: 'NodePort' }, ...cluster })
    const member = await fake.schedule(`pool-${pool}-1`)
    await member.answer(true)
    await member.setPod({ ready: true })
    const lease = await kobe.json<Lease>('lease', pool)
    expect(await guest(lease, 'get', 'namespaces')).toMatchObject({ code: 0 })
    return { member, lease }
  }

  async function expectEnded(lease: Lease, cause: string): Promise<void> {
    const token = { namespace, name: `${lease.id}-connect-token` }
    await eventually('the token is deleted', 60_000, async () => !(await getIfPresent(fake.client, SECRETS, token)))
    const ended = { phase: 'Released', reason: 'InstanceVanished', message: expect.stringContaining(cause) }
    expect(await listed(lease)).toMatchObject(ended)
    for (const args of [['namespaces'], ['namespaces', withoutCache()], ['--raw', '/readyz']])
      expect(await guest(lease, 'get', ...args)).toMatchObject({ code: 1, stderr: expect.stringContaining(cause) })
    const stranger = await guest(lease, 'get', 'namespaces', `--token=${'f'.repeat(64)}`)
    expect(stranger.stderr).toContain('You must be logged in')
    expect(stranger.stderr).not.toContain(cause)
  }

  beforeAll(async () => {
    fake = await startFakeK3sHost()
    files = createTestKobe()
    writeFileSync(hostKubeconfig(), fake.kubeconfig)
    kobe = createTestKobe({ hostKubeconfig: hostKubeconfig() })
    await kobe.up(['--no-pool'])
    // It takes a minute to stall, which passes during the other tests.
    await makePool('missing', { ...EMBEDDED, bootstraps: [{ name: 'missing' }] })
  }, 120_000)
  afterAll(async () => {
    await Promise.all([kobe?.dispose(), files?.dispose()])
    await fake?.stop()
  }, 120_000)

  test('that waits for a slow server is told of a network problem only after a while', async () => {
    await makePool('slow', K3S, { expose: { exposeType: 'NodePort' } })
    const member = await fake.schedule('pool-slow-1')
    await member.setPod({ ready: true, since: new Date(Date.now() - 30_000) })
    const lease = await kobe.json<Lease>('lease', 'slow', '--no-wait')
    const told = async () => (await stored(lease)).status?.message
    await expect
      .poll(() => host('get', 'clusterinstance', 'pool-slow-1', '-o=yaml'), POLL)
      .toContain('is still starting')
    await expect.poll(told, POLL).toMatch(/^members are being created; spec\./)
    await member.setPod({ ready: true, since: new Date(Date.now() - 150_000) })
    await expect.poll(told, POLL).toContain('no answer from the API server')
  })

  test('is not ready while its host node is down, and ends naming the node when the pod is evicted', async () => {
    const { member, lease } = await startK3s('power')
    const power = async (on: boolean) => {
      await member.answer(on)
      await member.setPod({ ready: on })
      const ready = async () => findCondition((await stored(lease)).status?.conditions, 'Ready')?.status
      await expect.poll(ready, POLL).toBe(on ? 'True' : 'False')
    }
    await power(false)
    const message = expect.stringContaining('host node node1')
    await expect.poll(() => listed(lease), POLL).toMatchObject({ phase: 'Bound', ready: false, message })
    expect(await host('get', 'clusterlease', lease.id, '-o', 'wide')).toEqual(message)
    expect(await kobe.cliOk('list')).toEqual(message)
    expect(await kobe.cliOk('explain', 'lease', lease.id, '-o', 'wide')).toEqual(message)
    for (const args of [[], [withoutCache()]])
      expect(await guest(lease, 'get', 'namespaces', ...args)).toMatchObject({ code: 1, stderr: message })

    await power(true)
    expect(await listed(lease)).toMatchObject({ ready: true })
    expect(await guest(lease, 'get', 'namespaces')).toMatchObject({ code: 0 })

    await power(false)
    const hold = { metadata: { finalizers: ['example.com/node-never-confirms'] } }
    await fake.client.patch(PODS, member.pod, { type: 'merge', body: hold })
    await fake.client.delete(PODS, member.pod)
    await expectEnded(lease, 'was evicted (host node node1 is not ready)')
  })

  test('gets a new member when the only place is held by an idle one on a lost node', async () => {
    const scaling = { minReady: 1, maxClusters: 1 }
    await makePool('stranded', { ...K3S, scaling }, { expose: { exposeType: 'NodePort' } })
    await (await fake.schedule('pool-stranded-1')).setPod({ ready: false })
    await host('delete', 'clusterinstance', 'pool-stranded-1', '--wait=false')
    const next = await fake.schedule('pool-stranded-2')
    await next.answer(true)
    await next.setPod({ ready: true })
    expect(await kobe.json<Lease>('lease', 'stranded')).toMatchObject({ cluster_name: 'pool-stranded-2' })
    await expect
      .poll(() => kobe.cliOk('explain', 'pool', 'stranded', '-o', 'wide'), POLL)
      .toContain('Bring host node node1 back')
  })

  test('keeps drains from its agents, and ends naming the limit that its server exceeded', async () => {
    const { member, lease } = await startK3s('disk', { agents: 1 })
    const budget = () => host('get', 'pdb', `${lease.cluster_name}-agent`, '-o', 'jsonpath={.spec}').then(JSON.parse)
    await expect.poll(budget, POLL).toMatchObject({
      minAvailable: 1,
      selector: { matchLabels: { 'kobe.kunobi.ninja/role': 'agent' } },
    })

    const why = 'Pod ephemeral local storage usage exceeds the total limit of containers 300Mi'
    await fake.client.create(EVENTS, {
      metadata: { namespace, generateName: 'evicted-' },
      involvedObject: { apiVersion: 'v1', kind: 'Pod', ...member.pod },
      type: 'Warning',
      reason: 'Evicted',
      message: `${why}. `,
    })
    await fake.client.delete(PODS, member.pod, { gracePeriodSeconds: 0 })
    await expectEnded(lease, why)
    expect((await stored(lease)).status?.message).toContain('Raise spec.resources.limits.ephemeral-storage')
  })

  test('ends with the cause when the process of its embedded cluster dies with the data', async () => {
    await makePool('memory', { backend: { type: 'embedded', embedded: { storage: 'memory' } } })
    const lease = await kobe.json<Lease>('lease', 'memory')
    await guest(lease, 'get', 'namespaces')
    const ready = readFileSync(join(kobe.stateDir, 'members', lease.cluster_name, 'ready.json'), 'utf8')
    process.kill(JSON.parse(ready).process.pid, 'SIGKILL')
    await expectEnded(lease, 'its process ended')
  })

  test('keeps its cluster when its status is set back to Pending, and says what its deletion waits for', async () => {
    await makePool('edited', EMBEDDED)
    const lease = await kobe.json<Lease>('lease', 'edited', '--verified')
    await guest(lease, 'create', 'configmap', 'my-work')
    const { clusterName, expiresAt } = (await stored(lease)).status!
    const reset = '{"status":{"phase":"Pending","clusterName":null,"binding":null}}'
    await host('patch', 'clusterlease', lease.id, '--subresource=status', '--type=merge', '-p', reset)
    const events = () => host('get', 'events', `--field-selector=involvedObject.name=${lease.id}`)
    await expect.poll(events, POLL).toMatch(/Warning +StatusChanged/)
    await expect.poll(async () => (await stored(lease)).status, POLL).toMatchObject({ clusterName, expiresAt })
    expect((await guest(lease, 'get', 'configmaps')).stdout).toContain('my-work')

    await kobe.cliOk('release', lease.id)
    await host('delete', 'clusterlease', lease.id, '--wait=false')
    await expect.poll(events, POLL).toMatch(/Warning +ReceiptUnacknowledged/)
    const notice = async () => findCondition((await stored(lease)).status?.conditions, 'Notice')?.message
    await expect.poll(notice, POLL).toContain('--ack')
    await kobe.cliOk(...(/`kobe (.*?)`/.exec((await notice()) ?? '')?.[1] ?? '').split(' '))
    await expect.poll(() => listed(lease), POLL).toBeUndefined()
  })

  test('is given up with exit code 8 once its pool has lacked a BootstrapConfig for a minute', async () => {
    const { code, stderr } = await kobe.cli('lease', 'missing', '--wait-timeout', '100s')
    expect([code, stderr]).toEqual([8, expect.stringContaining('BootstrapConfig missing does not exist')])
  })
})
