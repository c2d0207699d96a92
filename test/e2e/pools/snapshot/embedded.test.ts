/** Snapshots and forks of embedded members as a user of `kobe up` meets them. */
import { existsSync, readdirSync, readFileSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS, NAMESPACES, SECRETS } from '../../../../src/api/builtin/core.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../../src/api/v1alpha1/resources.ts'
import { createApi, type KobeApi } from '../../../../src/client/api.ts'
import { leaseWith } from '../../../../src/client/lease-cluster.ts'
import { renderInstance } from '../../../../src/core/pool/render-instance.ts'
import type { KubeClient } from '../../../../src/kube/client/client.ts'
import { connect, manifestOf, manyAddons } from '../../../support/fixtures/snapshots.ts'
import { createTestKobe } from '../../../support/harness/kobe.ts'
import { needs } from '../../../support/needs.ts'
import { kubectl } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

const POLL = { timeout: 90_000, interval: 100 }
const namespace = 'kobe-system'
const TOKEN = { name: 'token', namespace: 'addon-0' }

const addonsOf = (version: string) => [
  ...manyAddons(2),
  {
    name: 'own',
    manifest: manifestOf([
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'version' }, data: { version } },
      {
        apiVersion: 'v1',
        kind: 'Secret',
        type: 'kubernetes.io/service-account-token',
        metadata: { ...TOKEN, annotations: { 'kubernetes.io/service-account.name': 'app' } },
      },
    ]),
  },
]

async function identityOf(cluster: KubeClient) {
  await expect.poll(async () => (await cluster.get(SECRETS, TOKEN)).data?.['token'], POLL).toBeDefined()
  return {
    uid: (await cluster.get(NAMESPACES, { name: 'kube-system' })).metadata.uid,
    ca: (await cluster.get(CONFIG_MAPS, { name: 'kube-root-ca.crt', namespace: 'addon-0' })).data?.['ca.crt'],
    token: atob((await cluster.get(SECRETS, TOKEN)).data?.['token'] ?? ''),
  }
}

describe.runIf(needs('kubectl'))('snapshots and forks of embedded members', () => {
  const kobe = createTestKobe()
  const members = join(kobe.stateDir, 'members')
  let host: ReturnType<typeof connect>
  let api: KobeApi
  beforeAll(async () => {
    await kobe.up()
    host = connect(readFileSync(kobe.hostKubeconfig, 'utf8'))
    api = createApi({ ...JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8')), source: 'test' })
    await patch('ci-small', { spec: { size: 0 } })
  })
  afterAll(async () => {
    host.close()
    await kobe.dispose()
  })

  const apply = (object: object) =>
    kubectl(kobe.hostKubeconfig, ['apply', '-f', '-'], { input: JSON.stringify(object) })
  const makePool = (name: string, spec: object) =>
    apply({ apiVersion: 'kobe.kunobi.ninja/v1alpha1', kind: 'ClusterPool', metadata: { name, namespace }, spec })
  const patch = (name: string, body: object) => host.patch(CLUSTER_POOLS, { name, namespace }, { type: 'merge', body })
  const status = async () => (await host.get(CLUSTER_POOLS, { name: 'app', namespace })).status
  const instances = async () =>
    (await host.list(CLUSTER_INSTANCES, { namespace, labelSelector: 'kobe.kunobi.ninja/pool=app' })).items
  /** Each instance as its phase and where it came from. */
  const origins = async () =>
    (await instances()).map(({ status }) => `${status?.phase} ${status?.restore?.from.name ?? 'fresh'}`).sort()
  const snapshots = () => readdirSync(members).filter((name) => name.includes('.snapshot'))
  const versionIn = async (cluster: KubeClient) =>
    (await cluster.get(CONFIG_MAPS, { name: 'version', namespace: 'default' })).data?.['version']
  const userOf = async (kubeconfig: string, token: string): Promise<string | undefined> => {
    const input = JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } })
    const review = await kubectl(kubeconfig, ['create', '--validate=false', '-o', 'json', '-f', '-'], { input })
    return JSON.parse(review).status.user?.username
  }

  test('members are restored from one golden member, whose undeclared Secrets they do not get', async () => {
    const readinessGates = [{ type: 'CRDExists', name: 'widgets.late.example.com' }]
    await makePool('app', { size: 2, snapshot: { enabled: true }, addons: addonsOf('1'), readinessGates })
    await expect.poll(async () => (await status())?.snapshot?.message, POLL).toContain('widgets.late.example.com')
    expect(await origins()).toEqual(['Creating fresh'])
    const { data } = await host.get(SECRETS, { name: 'pool-app-1-kubeconfig', namespace })
    using golden = connect(atob(data?.['kubeconfig'] ?? ''))
    await golden.create(SECRETS, { metadata: { name: 'generated', namespace: 'default' }, data: { key: btoa('key') } })
    const { token } = await identityOf(golden)
    await patch('app', { spec: { readinessGates: [{ type: 'DeploymentReady', name: 'app', namespace: 'addon-1' }] } })

    await expect.poll(origins, POLL).toEqual(['Ready pool-app-1', 'Ready pool-app-1', 'Snapshot fresh'])
    await expect.poll(() => existsSync(join(members, 'pool-app-1')), POLL).toBe(false)
    const figures = { freshMillis: expect.any(Number), restoredMillis: expect.any(Number), failures: 0 }
    await expect
      .poll(status, POLL)
      .toMatchObject({ ready: 2, creating: 0, goldenBackup: 'pool-app-1', snapshot: figures })
    say('$ kubectl get clusterinstance', await kubectl(kobe.hostKubeconfig, ['get', 'clusterinstance', '-A']))
    const file = join(members, snapshots()[0]!)
    expect(statSync(file).mode & 0o777).toBe(0o600)
    for (const secret of ['PRIVATE KEY', 'BEGIN CERTIFICATE', btoa(token), '"generated"'])
      expect(readFileSync(file, 'utf8')).not.toContain(secret)
    expect(kobe.log().match(/addon applied/g)).toHaveLength(3)
  })

  test('two restored members share no identity', async () => {
    await using first = await leaseWith(api, { pool: 'app' })
    await using second = await leaseWith(api, { pool: 'app' })
    using one = connect(first.kubeconfig)
    using other = connect(second.kubeconfig)
    const [mine, theirs] = [await identityOf(one), await identityOf(other)]
    for (const part of ['uid', 'ca', 'token'] as const) expect(mine[part]).not.toBe(theirs[part])
    expect(await userOf(first.kubeconfigPath, mine.token)).toBe('system:serviceaccount:addon-0:app')
    expect(await userOf(second.kubeconfigPath, mine.token)).toBeUndefined()
    const secrets = (await one.list(SECRETS)).items.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)
    expect(secrets).toEqual(['addon-0/app', 'addon-0/token', 'addon-1/app'])
    expect(await kubectl(first.kubeconfigPath, ['get', 'widgets.addon-1.example.com', '-A'])).toContain('app')
  })

  test('a member is restored though the operator that created it did not write its status', async () => {
    // The pool removes the oldest surplus member, so this one has to be the newest.
    await expect.poll(origins, POLL).toEqual(['Ready pool-app-1', 'Ready pool-app-1', 'Snapshot fresh'])
    const member = { name: 'pool-app-50', namespace }
    const pool = await host.get(CLUSTER_POOLS, { name: 'app', namespace })
    await host.create(CLUSTER_INSTANCES, renderInstance(pool, member.name))
    const stamp = async () => (await host.get(CLUSTER_INSTANCES, member)).status
    await expect.poll(stamp, POLL).toMatchObject({ phase: 'Ready' })
    expect((await stamp())?.restore).toMatchObject({ from: { name: 'pool-app-1' }, restoredAt: expect.any(String) })
  })

  test('a changed addon makes a new snapshot and removes the old one', async () => {
    await patch('app', { spec: { size: 1, addons: addonsOf('2') } })
    await expect.poll(async () => (await status())?.goldenBackup ?? 'pool-app-1', POLL).not.toBe('pool-app-1')
    const golden = (await status())?.goldenBackup
    await expect.poll(origins, POLL).toEqual([`Ready ${golden}`, 'Snapshot fresh'])
    expect(snapshots()).toEqual([expect.stringContaining(`${golden}_`)])
    await using lease = await leaseWith(api, { pool: 'app' })
    using cluster = connect(lease.kubeconfig)
    expect(await versionIn(cluster)).toBe('2')
  })

  test('a damaged snapshot ends in a fresh member, is counted and shown, and is made again on request', async () => {
    await patch('app', { spec: { size: 0, snapshot: { refreshOn: 'Manual' } } })
    await expect.poll(origins, POLL).toEqual(['Snapshot fresh'])
    const file = join(members, snapshots()[0]!)
    truncateSync(file, statSync(file).size - 1000)
    await using lease = await leaseWith(api, { pool: 'app' })
    using cluster = connect(lease.kubeconfig)
    expect(await versionIn(cluster)).toBe('2')
    await expect.poll(origins, POLL).toEqual(['Leased fresh'])
    expect(snapshots()).toEqual([])
    expect(await status()).toMatchObject({ consecutiveFailures: 0, snapshot: { failures: 1 } })
    const explanation = () => kobe.cliOk('explain', 'pool', 'app', '-o', 'wide')
    await expect.poll(explanation, POLL).toMatch(/SnapshotFailed: .*damaged.*refresh-snapshot/)
    await patch('app', { metadata: { annotations: { 'kunobi.ninja/refresh-snapshot': 'true' } } })
    await expect.poll(origins, POLL).toEqual(['Leased fresh', 'Snapshot fresh'])
  })

  test.for([
    { isolation: 'process', storage: 'sqlite' },
    { isolation: 'shared', storage: 'memory' },
  ])('a fork under a stream of writes holds a prefix of them, and is on its own ($storage)', async (embedded) => {
    const pool = embedded.storage
    await makePool(pool, { size: 1, backend: { type: 'embedded', embedded }, addons: addonsOf('1') })
    await using source = await leaseWith(api, { pool, name: pool })
    using original = connect(source.kubeconfig)
    await original.create(SECRETS, { metadata: { name: 'mine', namespace: 'default' } })
    const identity = await identityOf(original)
    let written = 0
    let isForked = false
    // The writes alternate between two kinds, which a copy that is not of one moment would see at different times.
    const kinds = [CONFIG_MAPS, SECRETS] as const
    const write = (cluster: KubeClient, name: string, kind: (typeof kinds)[number] = CONFIG_MAPS) =>
      cluster.create(kind, { metadata: { name, namespace: 'default', labels: { stream: 'yes' } } })
    const stream = (async () => {
      for (; !isForked; written += 1) await write(original, String(written), kinds[written % 2])
    })()
    await expect.poll(() => written, POLL).toBeGreaterThan(20)
    const before = written
    const fork = await kobe
      .json<{ id: string; from: string; kubeconfigPath: string }>('lease', '--from', pool)
      .finally(() => {
        isForked = true
      })
    await stream
    using copy = connect(readFileSync(fork.kubeconfigPath, 'utf8'))
    const namesIn = async (cluster: KubeClient) => {
      const lists = await Promise.all(kinds.map((kind) => cluster.list(kind, { labelSelector: 'stream' })))
      return lists.flatMap(({ items }) => items.map(({ metadata }) => metadata.name))
    }
    const held = (await namesIn(copy)).map(Number).sort((a, b) => a - b)
    say(`${before} writes before the request, ${held.length} in the fork, ${written} in all`)
    expect(held).toEqual(held.map((_, at) => at))
    expect(held.length).toBeGreaterThanOrEqual(before)
    expect(fork.from).toBe(source.id)
    await Promise.all([write(original, 'original'), write(copy, 'copy')])
    expect(await namesIn(original)).not.toContain('copy')
    expect(await namesIn(copy)).toHaveLength(held.length + 1)
    const own = await identityOf(copy)
    for (const part of ['uid', 'ca', 'token'] as const) expect(own[part]).not.toBe(identity[part])
    expect(await userOf(fork.kubeconfigPath, identity.token)).toBeUndefined()
    await source.release()
    await copy.get(SECRETS, { name: 'mine', namespace: 'default' })
    await kubectl(fork.kubeconfigPath, ['-n', 'addon-0', 'scale', 'deploy/app', '--replicas=2'])
    await kubectl(fork.kubeconfigPath, ['-n', 'addon-0', 'rollout', 'status', 'deploy/app', '--timeout=90s'])
    await kobe.cliOk('release', fork.id)
  })

  test('after verified cleanups of a lease and its fork, no file has their data', async () => {
    const source = await leaseWith(api, { pool: 'sqlite', verified: true })
    await kubectl(source.kubeconfigPath, ['create', 'configmap', 'confidential-figures'])
    expect((await kobe.cli('lease', '--from', source.id)).stderr).toContain('needs that mode too (--verified)')
    const fork = await leaseWith(api, { from: source.id, verified: true })
    await kubectl(fork.kubeconfigPath, ['get', 'configmap', 'confidential-figures'])
    const holders = () =>
      readdirSync(kobe.stateDir, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile() && entry.parentPath.includes('members'))
        .map((entry) => join(entry.parentPath, entry.name))
        .filter((path) => readFileSync(path).includes('confidential-figures'))
    await expect.poll(holders, POLL).toContainEqual(expect.stringContaining(fork.clusterName))
    for (const lease of [source, fork]) {
      await lease.release()
      expect((await lease.receipt()).state).toBe('verified')
    }
    await expect.poll(holders, POLL).toEqual([])
  })

  test('deleting the pool removes its snapshot', async () => {
    expect(snapshots()).toHaveLength(1)
    await kubectl(kobe.hostKubeconfig, ['-n', namespace, 'delete', 'clusterpool', 'app'])
    expect(readdirSync(members).filter((name) => name.startsWith('pool-app-'))).toEqual([])
  })
})
