import { expect, onTestFinished, test } from 'vitest'
import { ADMIN_TOKEN, startTestServer } from './harness.ts'

const SYSTEM = '/api/v1/namespaces/kube-system'

async function start(options: Parameters<typeof startTestServer>[0] = {}) {
  const server = await startTestServer(options)
  onTestFinished(() => server.close())
  return server
}

test('a server that starts from a copy has a new cluster UID, also in references, and continues its revisions', async () => {
  const original = await start()
  const { uid } = (await original.get(SYSTEM)).json.metadata
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Namespace', name: 'kube-system', uid }]
  const owned = (await original.post(`${SYSTEM}/configmaps`, { metadata: { name: 'owned', ownerReferences } })).json
  const copy = await start({ copy: Buffer.from((await original.post('/copy', {})).text) })
  const renewed = (await copy.get(SYSTEM)).json.metadata.uid
  expect(renewed).not.toBe(uid)
  expect((await copy.get(`${SYSTEM}/configmaps/owned`)).json.metadata).toMatchObject({
    uid: owned.metadata.uid,
    ownerReferences: [{ uid: renewed }],
  })
  const next = (await copy.post(`${SYSTEM}/configmaps`, { metadata: { name: 'next' } })).json
  expect(Number(next.metadata.resourceVersion)).toBeGreaterThan(Number(owned.metadata.resourceVersion))
})

test('only system:masters gets a copy, whatever RBAC grants, and only for a valid request', async () => {
  const server = await start({
    tokens: [
      { token: ADMIN_TOKEN, user: 'admin', groups: ['system:masters'] },
      { token: 'monitor', user: 'monitor', groups: [] },
    ],
  })
  const rbac = '/apis/rbac.authorization.k8s.io/v1'
  const metadata = { name: 'urls' }
  await server.post(`${rbac}/clusterroles`, { metadata, rules: [{ nonResourceURLs: ['*'], verbs: ['*'] }] })
  await server.post(`${rbac}/clusterrolebindings`, {
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'urls' },
    subjects: [{ kind: 'User', name: 'monitor' }],
  })
  expect((await server.get('/metrics', { token: 'monitor' })).status).toBe(200)
  expect((await server.post('/copy', {}, { token: 'monitor' })).status).toBe(404)
  expect((await server.get('/copy')).status).toBe(405)
  for (const body of ['', '{', { secrets: 'all' }]) expect((await server.post('/copy', body)).status).toBe(400)
})

test('a copy leaves out a token that kubectl has repeated in its annotation', async () => {
  const server = await start()
  const annotations = {
    'kubernetes.io/service-account.name': 'default',
    'kubectl.kubernetes.io/last-applied-configuration': '{"data":{"token":"hunter2"}}',
  }
  await server.post(`${SYSTEM}/secrets`, {
    metadata: { name: 'exported', annotations },
    type: 'kubernetes.io/service-account-token',
  })
  const { text } = await server.post('/copy', {})
  expect(text).toContain('exported')
  expect(text).not.toContain('hunter2')
})
