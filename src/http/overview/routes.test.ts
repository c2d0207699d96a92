import type { FastifyInstance } from 'fastify'
import { afterEach, describe, expect, it } from 'vitest'
import { makeCluster } from '../../../test/support/fixtures/http-clusters.ts'
import {
  createHttpWorld,
  NAMESPACE,
  QUIET_INSIGHT,
  TOKEN,
  type WorldOptions,
} from '../../../test/support/harness/http-world.ts'
import { EVENTS } from '../../api/builtin/core.ts'
import { ACCESS_POLICIES, CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../api/v1alpha1/resources.ts'
import { createEventParser } from '../../client/event-parser.ts'

let cleanup = new AsyncDisposableStack()
afterEach(async () => {
  await cleanup.disposeAsync()
  cleanup = new AsyncDisposableStack()
})

const start = async (options?: WorldOptions) => cleanup.use(await createHttpWorld(options))
const bearer = (token: string) => ({ authorization: `Bearer ${token}` })
const namesOf = (items: { name: string }[]) => items.map(({ name }) => name).sort()

async function follow(app: FastifyInstance, query: string, token = TOKEN) {
  if (!app.server.listening) await app.listen({ host: '127.0.0.1', port: 0 })
  const leaving = cleanup.adopt(new AbortController(), (it) => it.abort())
  const url = `${app.listeningOrigin}/v1/overview/events?${query}`
  const { body } = await fetch(url, { headers: bearer(token), signal: leaving.signal })
  const stream = { changes: [] as object[], hasEnded: false, leave: () => leaving.abort() }
  const parser = createEventParser()
  const write = (text: string) => {
    for (const { event, data } of parser.push(text)) {
      const { put, ...rest } = JSON.parse(data)
      stream.changes.push({ event, put: namesOf(put), ...rest })
    }
  }
  const end = () => Object.assign(stream, { hasEnded: true })
  body!.pipeThrough(new TextDecoderStream()).pipeTo(new WritableStream({ write })).then(end, end)
  return stream
}

describe('the overview', () => {
  it("names a pool's addons and charts, but not their content", async () => {
    const world = await start()
    const chart = { repository: 'https://charts.example.com', name: 'store', version: '1.2.3', valuesYaml: 'a: hidden' }
    await world.pool('a', {
      spec: {
        addons: [
          { name: 'crds', manifest: 'hidden' },
          { name: 'shop', chart },
        ],
      },
    })
    await world.synced()
    const { body } = await world.call('GET', '/v1/overview?collections=pools')
    expect(body.pools).toMatchObject([{ addons: ['crds', 'shop (store 1.2.3)'] }])
    expect(JSON.stringify(body)).not.toContain('hidden')
  })

  it('shows each caller only what its rule allows, and what it may do', async () => {
    const world = await start({ deps: { supportsFork: () => true } })
    const clusters = [{ names: ['prod'], verbs: ['view' as const] }]
    await world.policy('viewer', 'viewer', { pools: ['a'], maxConcurrentLeases: 0, clusters })
    await world.policy('admin', 'admin', { leases: ['view', 'release'], quarantine: ['view'], clusters: [] })
    for (const name of ['a', 'b']) await world.pool(name).then(() => world.instance(name, 7))
    for (const name of ['prod', 'secret']) await makeCluster(world, name)
    await world.synced()
    const { id } = (await world.call('POST', '/v1/leases', { pool: 'a', metadata: { password: 'hidden' } })).body
    await world.bind(id)
    const about = {
      ClusterPool: 'b',
      ClusterInstance: 'pool-a-99',
      ClusterLease: id,
      ManagedCluster: 'secret',
      Pod: 'a',
    }
    for (const [kind, name] of [...Object.entries(about), ['ClusterLease', 'gone'], ['NodeOperation', 'gone']]) {
      const metadata = { name: `${kind}.${name}`.toLowerCase(), namespace: NAMESPACE }
      await world.kube.create(EVENTS, { metadata, involvedObject: { kind: kind!, name: name! } })
    }
    const involvedObject = { kind: 'ClusterInstance', name: 'pool-a-7' }
    const telling = {
      'names-a-holder': { message: `leased by ${id}` },
      'names-a-lease': { message: `deletion waits for lease ${id} to end` },
      'names-a-lost-lease': { message: 'lease nightly is gone: recycling' },
      'names-leftovers': { reason: 'Quarantined', message: 'quarantined: volume payroll' },
    }
    for (const [name, event] of Object.entries(telling))
      await world.kube.create(EVENTS, { metadata: { name, namespace: NAMESPACE }, involvedObject, ...event })
    await world.synced()
    const url = '/v1/overview?collections=pools,members,leases,clusters,events'
    const seenBy = async (token: string) => (await world.call('GET', url, undefined, bearer(token))).body

    const viewer = await seenBy('viewer')
    expect(viewer).toMatchObject({
      pools: [{ name: 'a', may: [] }],
      leases: [],
      clusters: [{ name: 'prod', may: ['view'] }],
      events: [{ about: 'pool-a-99', pool: 'a' }],
    })
    expect(new Set(viewer.members.map(({ pool }: { pool: string }) => pool))).toEqual(new Set(['a']))
    const holder = await seenBy(TOKEN)
    expect(holder.leases).toMatchObject([{ name: id, own: true, may: ['use', 'extend', 'fork', 'release'] }])
    expect(namesOf(holder.events)).not.toContain('clusterlease.gone')
    const admin = await seenBy('admin')
    expect(admin).toMatchObject({ leases: [{ name: id, own: false, may: ['release'] }], clusters: [] })
    expect(namesOf(admin.events)).toEqual([
      'clusterinstance.pool-a-99',
      'clusterlease.gone',
      `clusterlease.${id}`,
      'clusterpool.b',
      ...Object.keys(telling),
    ])
    expect(JSON.stringify(admin)).not.toContain('hidden')
  })

  it('refuses an unknown collection', async () => {
    const { status, body } = await (await start()).call('GET', '/v1/overview/events?collections=pools,secrets')
    expect([status, body.field]).toEqual([422, 'collections'])
  })
})

describe('the stream of the overview', () => {
  it('sends everything once and then only changes, and begins anew on another replica', async () => {
    const world = await start()
    await world.pool('a')
    for (const index of [1, 2]) await world.instance('a', index)
    await world.synced()
    const first = await follow(world.app, 'collections=members')
    const all = { event: 'members', reset: true, put: ['pool-a-1', 'pool-a-2'], remove: [] }
    await expect.poll(() => first.changes).toEqual([all])
    await world.instance('a', 3)
    await expect.poll(() => first.changes.at(-1)).toEqual({ ...all, reset: false, put: ['pool-a-3'] })
    await world.kube.delete(CLUSTER_INSTANCES, { name: 'pool-a-1', namespace: NAMESPACE })
    await expect.poll(() => first.changes.at(-1)).toEqual({ ...all, reset: false, put: [], remove: ['pool-a-1'] })
    const second = await follow(await world.replica(), 'collections=members')
    await expect.poll(() => second.changes).toEqual([{ ...all, put: ['pool-a-2', 'pool-a-3'] }])
  })

  it('takes away what a changed policy no longer allows, and ends with the policy', async () => {
    const world = await start()
    for (const name of ['a', 'b']) await world.pool(name)
    await world.synced()
    const stream = await follow(world.app, 'collections=pools')
    await expect.poll(() => stream.changes).toHaveLength(1)
    const ref = { name: 'ci', namespace: NAMESPACE }
    const [rule] = (await world.kube.get(ACCESS_POLICIES, ref)).spec.rules
    await world.kube.patch(ACCESS_POLICIES, ref, {
      type: 'merge',
      body: { spec: { rules: [{ ...rule, pools: ['a'] }] } },
    })
    await expect.poll(() => stream.changes.at(-1)).toMatchObject({ remove: ['b'] })
    await world.kube.delete(ACCESS_POLICIES, ref)
    await expect.poll(() => stream.hasEnded).toBe(true)
  })

  it("takes away a pool's Events when a wildcard no longer covers the pool", async () => {
    const world = await start()
    const pool = { name: 'a', namespace: NAMESPACE }
    await world.pool(pool.name)
    await world.kube.create(EVENTS, { metadata: pool, involvedObject: { kind: 'ClusterPool', name: pool.name } })
    await world.synced()
    const stream = await follow(world.app, 'collections=events')
    await expect.poll(() => stream.changes).toMatchObject([{ put: ['a'] }])
    const backend = { type: 'embedded', embedded: { workloads: 'containers' } }
    await world.kube.patch(CLUSTER_POOLS, pool, { type: 'merge', body: { spec: { backend } } })
    await expect.poll(() => stream.changes.at(-1)).toMatchObject({ remove: ['a'] })
  })

  it('refuses one stream too many', async () => {
    const world = await start({ deps: { limits: { overviewStreams: 1 } } })
    const stream = await follow(world.app, 'collections=pools')
    await expect.poll(() => stream.changes).toHaveLength(1)
    const { status, body } = await world.call('GET', '/v1/overview/events?collections=pools')
    expect([status, body.reason]).toEqual([429, 'server_busy'])
  })

  it('reads the nodes once for all viewers, never for others, and stops with the last viewer', async () => {
    const [names, listeners] = [['one'], new Set<(cluster: string) => void>()]
    let reads = 0
    const nodes = async () => {
      reads += 1
      return names.map((name) => ({ name, group: 'workers', type: 'worker' as const, outOfDate: [] }))
    }
    const onNodesChange = (listener: (cluster: string) => void) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    }
    const world = await start({ deps: { insight: { ...QUIET_INSIGHT, nodes }, onNodesChange } })
    await world.policy('stranger', 'stranger', { clusters: [] })
    await makeCluster(world, 'prod')
    await world.synced()
    const query = 'collections=nodes&cluster=prod'
    const stranger = await follow(world.app, query, 'stranger')
    await expect.poll(() => stranger.changes).toMatchObject([{ put: [] }])
    expect(reads).toBe(0)
    const streams = await Promise.all([1, 2, 3].map(() => follow(world.app, query)))
    for (const { changes } of streams) await expect.poll(() => changes).toMatchObject([{ put: ['one'] }])
    names.push('two')
    for (const listener of listeners) listener(`${NAMESPACE}/prod`)
    for (const { changes } of streams) await expect.poll(() => changes.at(-1)).toMatchObject({ put: ['two'] })
    expect([reads, stranger.changes.length]).toEqual([2, 1])
    for (const { leave } of streams) leave()
    await expect.poll(() => listeners.size).toBe(0)
  })
})

it('filters Events before it cuts them', async () => {
  const world = await start()
  const involvedObject = { kind: 'ClusterPool', name: 'a', namespace: NAMESPACE }
  const add = (name: string, type: string) =>
    world.kube.create(EVENTS, { metadata: { name, namespace: NAMESPACE }, involvedObject, type, message: name })
  await add('broken', 'Warning')
  for (let n = 0; n < 300; n++) await add(`fine-${n}`, 'Normal')
  const names = async (query: string) =>
    namesOf((await world.call('GET', `/v1/overview?collections=events${query}`)).body.events)
  expect(await names('')).not.toContain('broken')
  for (const query of ['&warnings=true', '&filter=BROKEN', '&filter=!fine'])
    expect(await names(query)).toEqual(['broken'])
})
