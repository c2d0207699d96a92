/** What the k3s backend writes and deletes, on a host without nodes. Members that run are in test/e2e/cluster. */
import { randomUUID } from 'node:crypto'
import postgres from 'postgres'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { NAMESPACES, SECRETS, SERVICES } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import { PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import { K3S_DEFAULTS } from '../../../src/api/v1alpha1/backend-k3s.ts'
import type { Backend, MemberTarget } from '../../../src/backends/backend.ts'
import { MEMBER_KINDS } from '../../../src/backends/host/kinds.ts'
import { secretValue } from '../../../src/backends/k3s/credentials.ts'
import { createK3sBackend } from '../../../src/backends/k3s/k3s-backend.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { HOST_KINDS, type HostUnderTest } from '../../support/host-under-test.ts'
import { hasPostgres, startPostgres, type TestPostgres } from '../../support/postgres.ts'
import { eventually } from '../../support/run.ts'

const namespace = 'members'
const k3s = { ...K3S_DEFAULTS, namespace }
const cluster = { version: 'v1.34.3+k3s1', servers: 1, serverArgs: [] }

let host: HostUnderTest
let client: KubeClient
let backend: Backend
const opened: Backend[] = []

function open(overrides: Partial<KubeClient> = {}): Backend {
  opened.push(
    createK3sBackend({ client: { ...client, ...overrides }, inCluster: true, clock: systemClock, log: silentLog }),
  )
  return opened.at(-1)!
}

beforeAll(async () => {
  host = await HOST_KINDS[0]!.start()
  client = host.client()
  await client.create(NAMESPACES, { metadata: { name: namespace } })
  backend = open()
})
afterAll(async () => {
  await Promise.all(opened.map((each) => each.close()))
  await host.stop()
})

function member(changes: Partial<MemberTarget> = {}): MemberTarget {
  const uid = randomUUID()
  return { namespace: 'default', name: `m${uid.slice(0, 8)}`, uid, backend: { type: 'k3s', k3s }, cluster, ...changes }
}

/** `Kind uid resourceVersion` of everything named after the member. */
async function objectsOf({ name }: MemberTarget): Promise<string[]> {
  const lists = await Promise.all(MEMBER_KINDS.map((type) => client.list(type, { namespace })))
  const objects = lists.flatMap(({ items }) => items).filter(({ metadata }) => metadata.name.includes(name))
  return objects.map(({ kind, metadata }) => `${kind} ${metadata.uid} ${metadata.resourceVersion}`)
}

const destroy = (target: MemberTarget) =>
  eventually('it is gone', 30_000, async () => (await backend.destroy(target)).gone)

/** A backend whose operator dies after so many writes. */
function dyingAfter(writes: number): Backend {
  let left = writes
  const write = <T>(send: () => Promise<T>) => (left-- > 0 ? send() : Promise.reject(new Error('killed')))
  return open({
    create: (...args) => write(() => client.create(...args)),
    patch: (...args) => write(() => client.patch(...args)),
    delete: (...args) => write(() => client.delete(...args)),
  })
}

describe('the k3s backend', () => {
  it.each([1, 2, 3, 4, 5, 6])('finishes what an operator began that died after %i writes', async (writes) => {
    const target = member()
    await expect(dyingAfter(writes).ensure(target)).rejects.toThrow('killed')
    const early = await objectsOf(target)
    await backend.ensure(target)
    expect(await objectsOf(target)).toEqual(expect.arrayContaining(early))
    expect(await objectsOf(target)).toHaveLength(7)

    const dying = dyingAfter(writes)
    await expect(dying.destroy(target).then(() => dying.destroy(target))).rejects.toThrow('killed')
    await destroy(target)
    expect(await objectsOf(target)).toEqual([])
  })

  it('does not touch existing objects when it would render them differently', async () => {
    const target = member()
    await backend.ensure(target)
    const before = await objectsOf(target)
    await backend.ensure({ ...target, resources: { limits: { cpu: 1 } } })
    expect(await objectsOf(target)).toEqual(before)
  })

  it('protects the agents of a member from its lease on, and changes nothing else for it', async () => {
    const target = member({ cluster: { ...cluster, agents: 2, persistence: {} } })
    const budget = () => getIfPresent(client, DISRUPTION_BUDGETS, { namespace, name: `${target.name}-agent` })
    const workloads = async () => (await objectsOf(target)).filter((object) => object.startsWith(STATEFUL_SETS.kind))
    await backend.ensure(target)
    const before = await workloads()
    expect(await budget()).toBeUndefined()
    await backend.ensure({ ...target, leased: true })
    expect((await budget())?.spec).toMatchObject({ minAvailable: 2 })
    expect(await workloads()).toEqual(before)
    await destroy(target)
    expect(await objectsOf(target)).toEqual([])
  })

  it('does not create a member again whose recorded objects are gone', async () => {
    const target = member()
    const creationManifest = [{ kind: 'Secret', name: `${target.name}-token`, uid: 'gone' }]
    expect(await backend.ensure({ ...target, creationManifest })).toMatchObject({
      state: 'Failed',
      reason: 'UnhealthyMember',
    })
    expect(await objectsOf(target)).toEqual([])
  })

  it('counts a server pod that is stuck in deletion as lost', async () => {
    const target = member()
    const ref = { namespace, name: `${target.name}-server-0` }
    const { metadata } = await client.create(PODS, {
      metadata: { ...ref, finalizers: ['example.com/hold'] },
      spec: { containers: [{ name: 'k3s', image: 'k3s' }] },
    })
    const running = { ...target, creationManifest: [{ kind: 'Pod', name: ref.name, uid: metadata.uid }] }
    expect(await backend.ensure(running)).toMatchObject({ state: 'Provisioning' })
    await client.delete(PODS, ref)
    expect(await backend.ensure(running)).toMatchObject({ state: 'Failed', reason: 'DataLost' })
  })

  it("neither starts on a predecessor's claim nor deletes it", async () => {
    const target = member({ cluster: { ...cluster, persistence: {} } })
    const spec = {
      storageClassName: 'any',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Gi' } },
    }
    await client.create(VOLUME_CLAIMS, { metadata: { namespace, name: `data-${target.name}-server-0` }, spec })
    const claim = await objectsOf(target)
    expect(await backend.ensure(target)).toMatchObject({
      state: 'Failed',
      message: expect.stringContaining('does not belong'),
    })
    await destroy(target)
    expect(await objectsOf(target)).toEqual(claim)
  })

  it('names what holds a deletion, and keeps the rest until the workload is gone', async () => {
    const target = member()
    await backend.ensure(target)
    const name = `${target.name}-server`
    const hold = (finalizers: string[]) =>
      client.patch(STATEFUL_SETS, { namespace, name }, { type: 'merge', body: { metadata: { finalizers } } })
    await hold(['example.com/hold'])
    await backend.destroy(target)
    expect((await backend.destroy(target)).remaining).toEqual([
      `StatefulSet ${name} (held by finalizer example.com/hold)`,
    ])
    expect(await objectsOf(target)).toHaveLength(7)
    await hold([])
    await destroy(target)
  })

  it.each([
    ['Delete', false],
    ['Retain', true],
  ])(
    'with a volume of reclaim policy %s left, calls the member gone: %s',
    async (persistentVolumeReclaimPolicy, gone) => {
      const spec = {
        persistentVolumeReclaimPolicy,
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        hostPath: { path: '/var/disk' },
      }
      const { name, uid } = (await client.create(PERSISTENT_VOLUMES, { metadata: { generateName: 'disk-' }, spec }))
        .metadata
      expect(
        await backend.destroy(member({ creationManifest: [{ kind: PERSISTENT_VOLUMES.kind, name, uid }] })),
      ).toMatchObject({
        gone,
      })
    },
  )

  it("refuses an address range that overlaps the host's Services", async () => {
    const { spec } = await client.create(SERVICES, {
      metadata: { namespace, name: 'any' },
      spec: { ports: [{ port: 1 }] },
    })
    const target = member({ backend: { type: 'k3s', k3s: { ...k3s, serviceCidr: `${spec?.clusterIP}/8` } } })
    expect((await backend.ensure(target)).message).toMatch(/overlaps .* Change spec.backend.k3s.serviceCidr/)
  })

  it('names missing rights, and calls a member gone without them only if it never ran', async () => {
    const refused = open({ list: () => Promise.reject(new KubeError('Forbidden', 'cannot list statefulsets')) })
    const target = member()
    expect((await refused.ensure(target)).message).toMatch(/cannot list statefulsets.*deploy\/rbac\/members.yaml/)
    expect(await objectsOf(target)).toEqual([])
    expect((await refused.destroy(target)).gone).toBe(true)
    await expect(refused.destroy({ ...target, creationManifest: [] })).rejects.toThrow('cannot list')
  })

  it('names a setting that has no effect', () => {
    const expose = { exposeType: 'ClusterIP', ingressClassName: 'nginx' }
    expect(backend.ignoredSettings?.(member())).toEqual([])
    expect(backend.ignoredSettings?.(member({ cluster: { ...cluster, expose } }))).toEqual([
      expect.stringContaining('ingressClassName'),
    ])
  })

  it.each<[string, Partial<MemberTarget>]>([
    ['metadata.name', { name: 'n'.repeat(46) }],
    ['spec.cluster.servers', { cluster: { ...cluster, servers: 2 } }],
    ['spec.cluster.expose.exposeType', { cluster: { ...cluster, expose: { exposeType: 'ingress' } } }],
  ])('refuses a %s that cannot work', async (path, changes) => {
    expect(await backend.ensure(member(changes))).toMatchObject({
      state: 'Failed',
      message: expect.stringContaining(path),
    })
  })
})

describe.skipIf(!hasPostgres)(
  `a datastore${hasPostgres ? '' : ' (skipped: install the Debian package postgresql)'}`,
  () => {
    let server: TestPostgres
    beforeAll(async () => {
      server = await startPostgres()
      await server.sql`create role kobe login createdb createrole password 'SECRET'`
    })
    afterAll(() => server?.stop())

    async function withDatastore(url = `postgres://kobe:SECRET@${server.address}/postgres?sslmode=disable`) {
      const { metadata } = await client.create(SECRETS, {
        metadata: { namespace: 'default', generateName: 'pg-' },
        stringData: { url },
      })
      const datastore = { secretRef: metadata.name, secretKey: 'url', goldenTemplates: false }
      return member({ backend: { type: 'k3s', k3s, datastore }, cluster: { ...cluster, servers: 2 } })
    }
    const endpointOf = async ({ name }: MemberTarget) =>
      new URL(secretValue(await client.get(SECRETS, { namespace, name: `${name}-datastore` }), 'endpoint'))

    it('gives each member a database that only it can use, and drops it with the role', async () => {
      const [one, two] = [await withDatastore(), await withDatastore()]
      await expect(dyingAfter(4).ensure(one)).rejects.toThrow('killed')
      for (const target of [one, two]) expect((await backend.ensure(target)).state).toBe('Provisioning')
      const [own, other] = [await endpointOf(one), await endpointOf(two)]
      const [session, mixedUp] = [postgres(own.href), postgres(new URL(other.pathname, own).href)]
      await session`create table kine (id int)`
      await expect(mixedUp`select 1`).rejects.toThrow('permission denied for database')

      // The session is still open, as that of a pod on a lost node would be.
      for (const target of [one, two]) await destroy(target)
      expect(await server.sql`select from pg_database where datname like 'k3s%'`).toHaveLength(0)
      expect(await server.sql`select from pg_roles where rolname like 'k3s%'`).toHaveLength(0)
      await Promise.all([session.end(), mixedUp.end()])
    })

    it('keeps a member until its database can be dropped', async () => {
      const target = await withDatastore()
      await backend.ensure(target)
      await server.sql`alter role kobe nologin`
      await expect(backend.destroy(target).then(() => backend.destroy(target))).rejects.toThrow(
        'not permitted to log in',
      )
      await server.sql`alter role kobe login`
      await destroy(target)
    })

    it.each([
      ['postgres://kobe:wrong-SECRET@ADDRESS/postgres', 'password authentication failed'],
      ['mysql://kobe:SECRET@ADDRESS/', 'not a postgres:// URL'],
      ['kobe SECRET', 'not a postgres:// URL'],
    ])('holds a member for %s without showing the password, and lets it go', async (url, why) => {
      const target = await withDatastore(url.replace('ADDRESS', server.address))
      const state = await backend.ensure(target)
      expect(state).toMatchObject({
        state: 'Unschedulable',
        reason: 'DatastoreUnavailable',
        message: expect.stringContaining(why),
      })
      expect(state.message).not.toContain('SECRET')
      expect(String(await objectsOf(target))).not.toContain(STATEFUL_SETS.kind)
      await destroy(target)
    })
  },
)
