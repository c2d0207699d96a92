/** Objects that no client of this release has written: the server's own, and those of an earlier release. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { openSqlitePersistence } from '../../../src/embedded-kubernetes/control-plane/store/sqlite-persistence.ts'
import { startTestServer, type TestServer } from './harness.ts'

const DEFAULT = '/api/v1/namespaces/default'
const folder = mkdtempSync(join(tmpdir(), 'kobe-first-objects-'))

/** Has the API server's address, and a port name that is refused today. */
const OLD_SERVICE = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: {
    name: 'old',
    namespace: 'default',
    uid: '1',
    resourceVersion: '1',
    creationTimestamp: '2020-01-01T00:00:00Z',
  },
  spec: { clusterIP: '10.96.0.1', clusterIPs: ['10.96.0.1'], ports: [{ port: 80, targetPort: 'HTTP' }] },
}

let server: TestServer
beforeAll(async () => {
  const path = join(folder, 'data.sqlite')
  const file = openSqlitePersistence({ path })
  file.put({ resource: 'services', key: 'default/old', revision: 1, text: JSON.stringify(OLD_SERVICE) })
  file.close()
  server = await startTestServer({ storage: { type: 'sqlite', path } })
})
afterAll(async () => {
  await server.close()
  rmSync(folder, { recursive: true })
  expect(server.errors).toEqual([])
})

it.each(['', '/configmaps/kube-root-ca.crt', '/serviceaccounts/default', '/services/kubernetes'])(
  'default%s is unchanged when it is written back',
  async (path) => {
    const { json, status } = await server.get(DEFAULT + path)
    expect(status).toBe(200)
    expect((await server.put(DEFAULT + path, json)).json).toEqual(json)
  },
)

it('the Service kubernetes comes back, at an address that is free', async () => {
  await server.delete(`${DEFAULT}/services/kubernetes`)
  expect((await server.get(`${DEFAULT}/services/kubernetes`)).json.spec.clusterIP).not.toBe('10.96.0.1')
})

it('an invalid object can be changed, but not made worse', async () => {
  expect((await server.patch(`${DEFAULT}/services/old`, { spec: { selector: { a: 'b' } } })).status).toBe(200)
  const { json } = await server.patch(`${DEFAULT}/services/old`, { spec: { externalIPs: ['x'] } })
  expect(json.details.causes).toMatchObject([{ field: 'spec.externalIPs[0]' }])
})
