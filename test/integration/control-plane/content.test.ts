/** Saving and replacing all objects, which `kobe save` and `--from-file` rely on. */
import { randomUUID } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { parseCopy } from '../../../src/embedded-kubernetes/control-plane/store/copy-format.ts'
import { Transport } from '../../conformance/transport.ts'
import { storeAll } from '../../conformance/updates/survey.ts'
import { ADMIN_TOKEN, CONFIGMAPS, configMap, startTestServer } from './harness.ts'

const REPLACEABLE = { onReplace: (replace: () => Promise<void>) => replace() }

async function start(options: Parameters<typeof startTestServer>[0] = REPLACEABLE) {
  const server = await startTestServer(options)
  onTestFinished(() => server.close())
  return server
}

/** Format 1, written out, because users keep files of it. */
const contentOf = (lines: string, revision = 9) =>
  lines + JSON.stringify({ format: 1, revision, checksum: crc32(lines + revision) })

function row(resource: string, key: string, fields: object = {}, meta: object = {}): string {
  const [name, namespace] = key.split('/').reverse()
  const metadata = { name, namespace, uid: randomUUID(), creationTimestamp: '2026-01-01T00:00:00Z', ...meta }
  return `${JSON.stringify([resource, key, 5])}\n${JSON.stringify({ metadata, ...fields })}\n`
}

const LOADED = row('configmaps', 'default/loaded')

test('a full object of every built-in kind comes back unchanged', async () => {
  const quiet = { ...REPLACEABLE, controllers: false, garbageCollection: false }
  const [source, target] = [await start(quiet), await start(quiet)]
  const transport = new Transport({ url: source.controlPlane.url, ca: source.pki.caCert, token: ADMIN_TOKEN })
  const subjects = await storeAll(transport).finally(() => transport.close())
  const saved = await source.get('/content')
  expect(saved.json).toBeUndefined()
  expect((await target.put('/content', saved.text)).status).toBe(200)
  // An unset time of an Event is null or absent, depending on the API that wrote it.
  const read = async (server: typeof source, path: string) =>
    JSON.parse((await server.get(path)).text, (key, value) => (/Timestamp$/.test(key) ? (value ?? undefined) : value))
  for (const { path } of subjects) expect(await read(target, path)).toEqual(await read(source, path))
  const names = (text: string) => parseCopy(Buffer.from(text)).rows.map(({ resource, key }) => `${resource} ${key}`)
  expect(names((await target.get('/content')).text)).toEqual(names(saved.text))
})

test('refuses what the API would not store, and then keeps its objects', async () => {
  const server = await start({ ...REPLACEABLE, storageLimitBytes: 100_000 })
  await server.post(CONFIGMAPS, configMap('kept'))
  const uid = randomUUID()
  const cases = {
    'does not serve this resource': row('internal/signing-keys', 'key', {
      apiVersion: 'internal/v1',
      kind: 'SigningKey',
    }),
    'spec.containers': row('pods', 'default/a', { spec: { containers: [] } }),
    'cannot unmarshal': row('configmaps', 'default/a', { data: 5 }),
    'unknown field': row('configmaps', 'default/a', { later: true }),
    'spec.group': row('customresourcedefinitions.apiextensions.k8s.io', 'initialobjects.internal', {
      spec: { group: 'internal' },
    }),
    'metadata.labels': row('as.example.com', 'a', { apiVersion: 'example.com/v1', kind: 'A' }, { labels: { '?': '' } }),
    'another name': row('configmaps', 'default/a', {}, { name: 'b' }),
    'no valid UID': row('configmaps', 'default/a', {}, { uid: '' }),
    managedFields: row('configmaps', 'default/a', {}, { managedFields: [1] }),
    'used twice': row('configmaps', 'default/a', {}, { uid }) + row('configmaps', 'default/b', {}, { uid }),
    'no room': row('configmaps', 'default/a', { data: { a: 'a'.repeat(100_000) } }),
    'its revision': '["secrets","default/a",10]\n{}\n',
    'it is not JSON': '["secrets","default/a",1]\npassword\n',
    damaged: '["secrets","default/a",1]\n',
  }
  for (const [message, lines] of Object.entries(cases))
    expect((await server.put('/content', contentOf(LOADED + lines))).json?.message).toContain(message)
  expect((await server.put('/content', contentOf(LOADED, 2 ** 53))).status).toBe(400)
  expect([(await server.get(`${CONFIGMAPS}/kept`)).status, server.errors]).toEqual([200, []])
})

test('objects of an earlier release that break a newer rule open, can be changed and deleted, and do not roll', async () => {
  const server = await start()
  const podSpec = (hostPort?: number) => ({
    hostUsers: false,
    hostNetwork: true,
    containers: [{ name: 'a', image: 'i', ports: [{ containerPort: 80, hostPort }] }],
  })
  const labels = { a: 'b' }
  const workload = (hostPort?: number) => ({
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec(hostPort) } },
  })
  const large = { apiVersion: 'example.com/v1', kind: 'Thing', spec: { a: 'a'.repeat(1_700_000) } }
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  const versions = [{ name: 'v1', served: true, storage: true, schema }]
  const crd = {
    spec: { group: 'example.com', scope: 'Cluster', names: { plural: 'things', kind: 'Thing' }, versions },
    status: { storedVersions: ['v1'] },
  }
  const deployment = '/apis/apps/v1/namespaces/default/deployments/a'
  const rows = {
    [deployment]: row('deployments.apps', 'default/a', workload(80), { generation: 1 }),
    '/api/v1/namespaces/default/pods/a': row('pods', 'default/a', { spec: podSpec(80) }),
    '/apis/coordination.k8s.io/v1/namespaces/default/leases/a': row('leases.coordination.k8s.io', 'default/a', {
      spec: { renewTime: '2020-01-01T00:00:00Z' },
    }),
    '/apis/example.com/v1/things/a': row('things.example.com', 'a', large),
  }
  const definition = row('customresourcedefinitions.apiextensions.k8s.io', 'things.example.com', crd)
  const opened = await server.put('/content', contentOf(definition + Object.values(rows).join('')))
  expect(opened.status, opened.text).toBe(200)
  const replaced = await server.put(deployment, { metadata: { name: 'a' }, ...workload() })
  expect(replaced.json.metadata.generation, replaced.text).toBe(1)
  for (const path of Object.keys(rows)) {
    expect((await server.patch(path, { metadata: { labels } })).status, path).toBe(200)
    expect((await server.delete(path)).status, path).toBe(200)
  }
})

test('does not save what it could not open', async () => {
  const server = await start({ ...REPLACEABLE, copy: Buffer.from(contentOf(row('pods', 'default/a'))) })
  expect((await server.get('/content')).json.message).toContain('pods default/a: ')
  const large = Array.from({ length: 65 }, (_, at) =>
    row('configmaps', `default/a${at}`, { data: { a: 'a'.repeat(1 << 20) } }),
  )
  const full = await start({ ...REPLACEABLE, copy: Buffer.from(contentOf(large.join(''))) })
  expect((await full.get('/content')).json.message).toContain('limit of 64 MiB')
})

test('is served only on request, and only to system:masters', async () => {
  expect((await (await start({})).put('/content', contentOf(LOADED))).status).toBe(404)
  const server = await start()
  await server.post('/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'bob' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'User', name: 'bob' }],
  })
  expect((await server.put('/content', contentOf(LOADED), { token: 'weak' })).status).toBe(404)
})

test('watches must list again, the objects survive a restart, and a failed replacement fails the health check', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-content-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  const options = { ...REPLACEABLE, storage: { type: 'sqlite', path: join(dir, 'data') } } as const
  const first = await startTestServer(options)
  const keys = (await first.get('/openid/v1/jwks')).text
  const { resourceVersion } = (await first.post(CONFIGMAPS, configMap('old'))).json.metadata
  const path = `${CONFIGMAPS}?watch=true&resourceVersion=${resourceVersion}`
  const watch = await first.watch(path)
  await first.put('/content', contentOf(LOADED))
  await watch.ended()
  expect(await (await first.watch(path)).ended()).toMatchObject([{ object: { code: 410 } }])
  await first.close()

  const second = await start(options)
  expect((await second.get(CONFIGMAPS)).json.items).toMatchObject([
    { metadata: { name: 'kube-root-ca.crt' } },
    { metadata: { name: 'loaded' } },
  ])
  expect((await second.get('/openid/v1/jwks')).text).toBe(keys)
  rmSync(dir, { recursive: true })
  expect((await second.put('/content', contentOf(LOADED))).status).toBe(500)
  expect((await second.get('/readyz')).status).toBe(500)
})
