/**
 * Cause by place: for each reason for which a pool waits or fails, every place where a person looks first shows it. Causes that
 * need a misbehaving backend are in `test/integration/controllers/causes.test.ts`.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'
import { say } from '../../support/say.ts'

let kobe: TestKobe
const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env })
const patch = (kind: string, name: string, body: object) =>
  host('patch', kind, name, '--type=merge', '-p', JSON.stringify(body))
const cli = (...args: string[]) => kobe.cli(...args).then(({ stdout, stderr }) => stdout + stderr)
const lease = (pool: string) => kobe.json<{ id: string }>('lease', pool)
const shows = (read: () => Promise<string>, text: RegExp) =>
  expect.poll(read, { timeout: 45_000, interval: 500 }).toMatch(text)

function applyPool(name: string, spec: object, namespace = 'kobe-system'): Promise<string> {
  const backend = { type: 'embedded', embedded: { isolation: 'shared' } }
  const pool = {
    apiVersion: 'kobe.kunobi.ninja/v1alpha1',
    kind: 'ClusterPool',
    metadata: { name, namespace },
    spec: { size: 1, backend, cluster: { version: 'v1.36.3' }, ...spec },
  }
  return kubectl(kobe.hostKubeconfig, ['apply', '-f', '-'], { env: kobe.env, input: JSON.stringify(pool) })
}

const PLACES = {
  'kubectl get cp': (pool: string) => host('get', 'cp', pool),
  Events: (pool: string) => host('get', 'events', '--field-selector', `involvedObject.name=${pool}`),
  'kobe pools': (pool: string) => cli('pools', pool),
  'kobe explain': (pool: string) => cli('explain', 'pool', pool, '-o', 'wide'),
  'kobe lease': (pool: string) => cli('lease', pool, '--wait-timeout', '3s'),
}

interface Cause {
  readonly pool: string
  readonly spec: object
  provoke?(pool: string): Promise<unknown>
  readonly phase: string
  readonly text: RegExp
  /** What `kobe lease` prints, where that is not `text`. */
  readonly lease?: RegExp
}

const SERVED = /KUBECONFIG/i
const addons = [
  { name: 'settings', manifest: 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c, namespace: nowhere}' },
]
const upgrade = async (pool: string) => {
  await kobe.cliOk('wait', 'pool', pool, '--for', 'ready')
  await patch('cp', pool, { spec: { cluster: { version: 'v1.35.2' } } })
}

const CAUSES: readonly Cause[] = [
  {
    pool: 'missing-bootstrap',
    spec: { bootstraps: [{ name: 'nope' }] },
    phase: 'Failing',
    text: /BootstrapConfig nope does not exist.*create it/,
  },
  { pool: 'waiting-addon', spec: { addons }, phase: 'ScalingUp', text: /addon settings.*nowhere/ },
  {
    pool: 'timed-out-addon',
    spec: { addons, scaling: { creatingTimeout: '10s', failureBackoff: { base: '2m' } } },
    phase: 'Backoff',
    text: /still Creating after.*addon settings.*nowhere/,
  },
  {
    pool: 'waiting-gate',
    spec: { readinessGates: [{ type: 'CRDExists', name: 'typos.example.com' }] },
    phase: 'ScalingUp',
    text: /typos\.example\.com/,
  },
  {
    pool: 'unsupported-gate',
    spec: { readinessGates: [{ type: 'DNSHealthy' }] },
    phase: 'Failing',
    text: /cannot provide the gate DNSHealthy/,
  },
  {
    pool: 'bad-addon',
    spec: { addons: [{ name: 'broken', manifest: 'kind: ConfigMap' }] },
    phase: 'Backoff|Failing',
    text: /addon broken: document 1 has no apiVersion/,
  },
  {
    pool: 'all-leased',
    spec: { maxClusters: 1 },
    provoke: lease,
    phase: 'Healthy',
    text: /limit of 1; release a lease or raise spec.maxClusters/,
  },
  {
    pool: 'foreign-finalizer',
    spec: { maxClusters: 2 },
    async provoke(pool) {
      const first = await lease(pool)
      await lease(pool)
      const add = [{ op: 'add', path: '/metadata/finalizers/-', value: 'example.com/backup' }]
      await host('patch', 'clusterinstance', `pool-${pool}-1`, '--type=json', '-p', JSON.stringify(add))
      await kobe.cliOk('release', first.id)
    },
    phase: 'Healthy',
    text: /blocked by finalizer example.com\/backup/,
  },
  {
    pool: 'being-deleted',
    spec: {},
    provoke: (pool) => lease(pool).then(() => host('delete', 'cp', pool, '--wait=false')),
    phase: 'ScalingDown',
    text: /being deleted.*waiting for 1 lease/,
    lease: /takes no new leases/,
  },
  {
    pool: 'paused',
    spec: { upgradePolicy: { maxRecycling: 0 } },
    provoke: upgrade,
    phase: 'Healthy',
    text: /paused with 1 outdated member.*maxRecycling/,
    lease: SERVED,
  },
  {
    pool: 'no-surge',
    spec: { upgradePolicy: { maxSurge: 0 } },
    provoke: upgrade,
    phase: 'Healthy',
    text: /can never be replaced.*raise maxSurge/,
    lease: SERVED,
  },
  {
    pool: 'ignored-settings',
    spec: {
      cluster: { version: 'v9.99.0', agents: 3 },
      resources: { limits: { memory: '512mb' } },
      scaling: { minReady: 3, maxClusters: 1 },
    },
    phase: 'Healthy',
    text: /ignores spec.cluster.agents, spec.resources.*v9.99.0 only sets.*minReady is 3.*limits the pool to 1/,
    lease: SERVED,
  },
]

describe.runIf(needs('kubectl'))('a pool that waits or fails', () => {
  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
  })
  afterAll(() => kobe.dispose())

  describe.for(CAUSES)('$pool', ({ pool, spec, provoke, phase, text, lease: leaseText = text }) => {
    beforeAll(async () => {
      await applyPool(pool, spec)
      await provoke?.(pool)
    })
    test(`phase ${phase}`, async () => {
      await shows(() => host('get', 'cp', pool), new RegExp(`${pool} +(${phase}) `))
      say(await host('get', 'cp', pool, '--no-headers'))
    })
    test.for(Object.entries(PLACES))('%s', ([place, read]) =>
      shows(() => read(pool), place === 'kobe lease' ? leaseText : text),
    )
  })

  test('a fixed pool shows its real ceiling', async () => {
    await applyPool('fixed', {})
    await shows(() => cli('pools', 'fixed', '-o', 'wide'), /fixed +1 +11 /)
  })

  test('a pool in a namespace that is not watched says so', async () => {
    await applyPool('stray', {}, 'default')
    expect(await host('get', 'cp', '-n', 'default')).toMatch(/NotObserved.*only watches its own namespace/)
    expect(await cli('lease', 'stray')).toMatch(/namespace/)
  })
})
