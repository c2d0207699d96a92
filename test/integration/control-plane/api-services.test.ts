/** APIServices are maintained only in a cluster that was created with initial objects. */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { CRDS, crd, crdVersion } from '../../conformance/scenarios/objects.ts'
import { startTestServer, type TestServer } from './harness.ts'

const API_SERVICES = '/apis/apiregistration.k8s.io/v1/apiservices'

let server: TestServer
beforeAll(async () => {
  server = await startTestServer({ initialObjects: () => [] })
})
afterAll(async () => {
  await server.close()
  expect(server.errors).toEqual([])
})

const conditionsOf = async (name: string) => (await server.get(`${API_SERVICES}/${name}`)).json.status.conditions
const listed = async () =>
  (await server.get(API_SERVICES)).json.items.map(({ metadata }: { metadata: { name: string } }) => metadata.name)

it('lists every version in discovery as Available', async () => {
  const groups: { name: string; versions: { version: string }[] }[] = (await server.get('/apis')).json.groups
  const names = ['v1.', ...groups.flatMap(({ name, versions }) => versions.map(({ version }) => `${version}.${name}`))]
  expect(await listed()).toEqual(names.sort())
  for (const name of names) expect(await conditionsOf(name)).toMatchObject([{ type: 'Available', status: 'True' }])
})

it('follows a CRD, also for a watch that is open', async () => {
  const watch = await server.watch(`${API_SERVICES}?watch=1&fieldSelector=metadata.name%3Dv1.example.com`)
  await server.post(
    CRDS,
    crd({ group: 'example.com', plural: 'things', kind: 'Thing', versions: [crdVersion('v1', {})] }),
  )
  await server.delete(`${CRDS}/things.example.com`)
  expect(await watch.until((events) => events.length === 2)).toMatchObject([
    { type: 'ADDED', object: { status: { conditions: [{ status: 'True', reason: 'Local' }] } } },
    { type: 'DELETED' },
  ])
  watch.stop()
})

it('says why an aggregated API is not available', async () => {
  const name = 'v1beta1.metrics.k8s.io'
  const service = { namespace: 'kube-system', name: 'metrics-server' }
  const spec = { group: 'metrics.k8s.io', version: 'v1beta1', groupPriorityMinimum: 100, versionPriority: 100, service }
  expect((await server.post(API_SERVICES, { metadata: { name }, spec })).status).toBe(201)
  expect(await conditionsOf(name)).toMatchObject([
    {
      status: 'False',
      reason: 'AggregationUnsupported',
      message: expect.stringContaining('kube-system/metrics-server'),
    },
  ])
  await server.delete(`${API_SERVICES}/${name}`)
  expect(await listed()).not.toContain(name)
})

it('keeps a label on a local one, and restores those that are deleted', async () => {
  const before = await listed()
  await server.patch(`${API_SERVICES}/v1.`, { metadata: { labels: { team: 'a' } } })
  expect((await server.get(`${API_SERVICES}/v1.`)).json.metadata.labels.team).toBe('a')
  expect((await server.delete(API_SERVICES)).status).toBe(200)
  expect(await listed()).toEqual(before)
})

it('adds none to any other cluster', async ({ onTestFinished }) => {
  const plain = await startTestServer()
  onTestFinished(() => plain.close())
  expect((await plain.get(API_SERVICES)).json.items).toEqual([])
})
