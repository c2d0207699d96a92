/** A custom kind whose versions have different fields. Outcomes and forms are those of a real kube-apiserver (1.34) whose webhook does not answer. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startWebhookServer } from '../../support/fakes/admission-server.ts'
import { startTestServer, type TestServer } from './harness.ts'

let server: TestServer
beforeAll(async () => {
  server = await startTestServer()
})
afterAll(() => server.close())

const CRDS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const HOST = { host: { type: 'string' }, port: { type: 'integer' } }
const ENDPOINT = { endpoint: { type: 'string' } }
const WEBHOOK = {
  strategy: 'Webhook',
  webhook: {
    conversionReviewVersions: ['v1'],
    clientConfig: { service: { namespace: 'default', name: 'hook', path: '/convert' } },
  },
}

interface Kind {
  readonly group: string
  readonly conversion: object
  readonly storage?: 'v1beta1' | 'v1beta2'
  readonly second?: object
}

const crd = ({ group, conversion, storage = 'v1beta1', second = ENDPOINT }: Kind) => ({
  metadata: { name: `machines.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { plural: 'machines', singular: 'machine', kind: 'Machine' },
    conversion,
    versions: [
      ['v1beta1', HOST],
      ['v1beta2', second],
    ].map(([name, properties]) => ({
      name,
      served: true,
      storage: name === storage,
      subresources: { status: {} },
      schema: { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } } },
    })),
  },
})

const machine = (group: string, version: string, name: string, spec: object) => ({
  apiVersion: `${group}/${version}`,
  kind: 'Machine',
  metadata: { name },
  spec,
})
const machines = (group: string, version: string, namespace = 'default') =>
  `/apis/${group}/${version}/namespaces/${namespace}/machines`
const SPEC = { host: 'a.example', port: 6443 }
const refusal = (group: string, from: string, usable: string) => ({
  code: 500,
  message: `conversion webhook for ${group}/${from}, Kind=Machine failed: Post "https://hook.default.svc:443/convert?timeout=30s": service "hook" not found; without the webhook, use ${group}/${usable}`,
})

async function serve(kind: Kind): Promise<(version: string) => string> {
  expect((await server.post(CRDS, crd(kind))).status).toBe(201)
  const path = (version: string) => machines(kind.group, version)
  expect((await server.get(path('v1beta2'))).json.items).toEqual([])
  expect((await server.post(path('v1beta1'), machine(kind.group, 'v1beta1', 'm', SPEC))).status).toBe(201)
  return path
}

it('a version that only a webhook could convert is neither shown nor written', async () => {
  const group = 'hook.example'
  const path = await serve({ group, conversion: WEBHOOK })
  const [one, other] = [`${path('v1beta2')}/m`, `${path('v1beta2')}/n`]
  const before = (await server.get(`${path('v1beta1')}/m`)).json
  const label = { metadata: { labels: { a: 'b' } } }
  const body = machine(group, 'v1beta2', 'm', { endpoint: 'e' })
  const apply = { headers: { 'content-type': 'application/apply-patch+yaml' }, body }
  const shown = [
    server.get(one),
    server.get(path('v1beta2')),
    server.patch(one, label),
    server.patch(`${one}/status`, label),
    server.put(one, body),
    server.call('PATCH', `${one}?fieldManager=f`, apply),
    server.delete(one),
    server.delete(path('v1beta2')),
  ]
  for (const { json } of await Promise.all(shown)) expect(json).toMatchObject(refusal(group, 'v1beta1', 'v1beta1'))
  const written = [
    server.post(path('v1beta2'), machine(group, 'v1beta2', 'n', {})),
    server.post(`${path('v1beta2')}?dryRun=All`, machine(group, 'v1beta2', 'n', {})),
    server.call('PATCH', `${other}?fieldManager=f`, { ...apply, body: machine(group, 'v1beta2', 'n', {}) }),
  ]
  for (const { json } of await Promise.all(written)) expect(json).toMatchObject(refusal(group, 'v1beta2', 'v1beta1'))
  expect((await server.get(other)).status).toBe(404)
  expect((await server.get(`${path('v1beta1')}/m`)).json).toEqual(before)
  expect((await server.patch(`${path('v1beta1')}/m`, label)).json.spec).toEqual(SPEC)
})

it('a watch ends with the reason at the first object that it cannot show', async () => {
  const group = 'watch.example'
  expect((await server.post(CRDS, crd({ group, conversion: WEBHOOK }))).status).toBe(201)
  const live = await server.watch(`${machines(group, 'v1beta2')}?watch=1`)
  await server.post(machines(group, 'v1beta1'), machine(group, 'v1beta1', 'm', SPEC))
  const late = await server.watch(`${machines(group, 'v1beta2')}?watch=1`)
  for (const watch of [live, late])
    expect(await watch.ended()).toMatchObject([{ type: 'ERROR', object: refusal(group, 'v1beta1', 'v1beta1') }])
})

describe('what needs no conversion goes on', () => {
  it('when another version becomes the stored one, and at the end of a namespace, an owner, the kind', async () => {
    const group = 'moved.example'
    const path = await serve({ group, conversion: WEBHOOK })
    await server.post('/api/v1/namespaces', { metadata: { name: 'moved' } })
    await server.post(machines(group, 'v1beta1', 'moved'), machine(group, 'v1beta1', 'm', SPEC))
    const owner = (await server.post('/api/v1/namespaces/default/configmaps', { metadata: { name: 'owner' } })).json
    const { name, uid } = owner.metadata
    const owned = machine(group, 'v1beta1', 'owned', SPEC)
    const ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid }]
    await server.post(path('v1beta1'), { ...owned, metadata: { name: 'owned', ownerReferences } })

    const { resourceVersion } = (await server.get(`${CRDS}/machines.${group}`)).json.metadata
    const moved = crd({ group, conversion: WEBHOOK, storage: 'v1beta2' })
    expect(
      (await server.put(`${CRDS}/machines.${group}`, { ...moved, metadata: { ...moved.metadata, resourceVersion } }))
        .status,
    ).toBe(200)
    expect((await server.get(`${path('v1beta1')}/m`)).json.spec).toEqual(SPEC)
    expect((await server.get(`${path('v1beta2')}/m`)).json).toMatchObject(refusal(group, 'v1beta1', 'v1beta1'))
    expect((await server.patch(`${path('v1beta1')}/m`, { metadata: { labels: { a: 'b' } } })).json).toMatchObject(
      refusal(group, 'v1beta1', 'v1beta2'),
    )

    await server.delete('/api/v1/namespaces/moved')
    await server.delete('/api/v1/namespaces/default/configmaps/owner')
    await gone('/api/v1/namespaces/moved')
    await gone(`${path('v1beta1')}/owned`)
    await server.delete(`${CRDS}/machines.${group}`)
    await gone(`${CRDS}/machines.${group}`)
  })

  it('between versions with the same fields', async () => {
    const group = 'same.example'
    const path = await serve({
      group,
      conversion: WEBHOOK,
      second: { port: { type: 'integer', minimum: 0 }, host: { type: 'string', description: 'Name.' } },
    })
    expect((await server.patch(`${path('v1beta2')}/m`, { spec: { port: 1 } })).json.spec).toEqual({ ...SPEC, port: 1 })
    expect((await server.get(`${path('v1beta1')}/m`)).json.spec).toEqual({ ...SPEC, port: 1 })
    expect((await server.get(`${path('v1beta2')}/m`)).headers.warning).toContain('only apiVersion was changed')
    expect((await server.get(`${path('v1beta1')}/m`)).headers.warning).toBeUndefined()
  })
})

it('a webhook at a URL is never skipped, even between versions with the same fields', async () => {
  const group = 'url.example'
  // This API server may call no address, so the webhook cannot be reached.
  await using hook = await startWebhookServer()
  const clientConfig = { url: `${hook.url}/convert` }
  const path = await serve({
    group,
    conversion: { ...WEBHOOK, webhook: { ...WEBHOOK.webhook, clientConfig } },
    second: HOST,
  })
  const refused = { code: 500, message: expect.stringContaining(`without the webhook, use ${group}/v1beta1`) }
  expect((await server.get(`${path('v1beta2')}/m`)).json).toMatchObject(refused)
  expect((await server.post(path('v1beta2'), machine(group, 'v1beta2', 'n', SPEC))).json).toMatchObject(refused)
})

it('without a webhook only the name of the version changes, and each version drops what it does not have', async () => {
  const group = 'none.example'
  const path = await serve({ group, conversion: { strategy: 'None' } })
  expect((await server.get(`${path('v1beta2')}/m`)).json).toMatchObject({ apiVersion: `${group}/v1beta2`, spec: {} })
  expect((await server.post(path('v1beta2'), machine(group, 'v1beta2', 'n', { endpoint: 'e' }))).json.spec).toEqual({})
  expect((await server.get(`${path('v1beta1')}/m`)).json.spec).toEqual(SPEC)
})

async function gone(path: string): Promise<void> {
  await server.eventually(
    () => server.get(path),
    ({ status }) => status === 404,
  )
}
