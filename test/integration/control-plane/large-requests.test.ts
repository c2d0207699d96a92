/** Large requests are served in several turns of the event loop. What other clients do in between must not be lost. */
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { ADMIN_TOKEN, CONFIGMAPS, configMap, startTestServer, type TestServer } from './harness.ts'

let server: TestServer
beforeAll(async () => {
  server = await startTestServer()
})
afterAll(async () => {
  await server.close()
  expect(server.errors).toEqual([])
})

const keys = (count: number, prefix = 'key') =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${prefix}-${index}`, 'v']))

describe('large writes at the same time', () => {
  it('to one object all succeed, and none overwrites another', async () => {
    await server.post(CONFIGMAPS, configMap('busy'))
    const replies = await Promise.all(
      [...'abcd'].map((prefix) => server.patch(`${CONFIGMAPS}/busy`, { data: keys(4000, prefix) })),
    )
    expect(replies.map(({ status }) => status)).toEqual([200, 200, 200, 200])
    expect(Object.keys((await server.get(`${CONFIGMAPS}/busy`)).json.data)).toHaveLength(16_000)
  })

  it('that apply a new object create it once', async () => {
    const apply = (manager: string) =>
      server.patch(
        `${CONFIGMAPS}/applied?fieldManager=${manager}`,
        configMap('applied', keys(6000)),
        'apply-patch+yaml',
      )
    expect((await Promise.all([...'ab'].map(apply))).map(({ status }) => status).sort()).toEqual([200, 201])
  })
})

it('refuses to grow an object without end, and lets it shrink', async () => {
  const templates = '/api/v1/namespaces/default/podtemplates'
  const container = (name: string) => ({ name, image: 'app', args: ['x'.repeat(2_500_000)] })
  const add = (value: object) =>
    server.patch(`${templates}/huge`, { template: { spec: { containers: [value] } } }, 'strategic-merge-patch+json')
  await server.post(templates, { metadata: { name: 'huge' }, template: { spec: { containers: [container('a')] } } })
  const statuses: number[] = []
  for (const value of [...[...'bcd'].map(container), { name: 'b', $patch: 'delete' }])
    statuses.push((await add(value)).status)
  expect(statuses).toEqual([200, 200, 413, 200])
})

describe('a list that is sent in parts', () => {
  const path = `${CONFIGMAPS}?labelSelector=part`
  beforeAll(async () => {
    for (const name of Object.keys(keys(30)))
      await server.post(CONFIGMAPS, configMap(name, { text: 'a line\n'.repeat(1200) }, { labels: { part: 'yes' } }))
  })

  it('is the same as JSON, as YAML and as a table', async () => {
    const { json, headers } = await server.get(path)
    expect([headers['transfer-encoding'], json.items.length]).toEqual(['chunked', 30])
    expect(parse((await server.get(path, { headers: { accept: 'application/yaml' } })).text)).toEqual(json)
    const table = await server.get(path, { headers: { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' } })
    expect(table.json.rows).toHaveLength(30)
  })

  it('is followed by the answers to pipelined requests', async () => {
    const socket = connect({ host: '127.0.0.1', port: server.controlPlane.port, ca: server.pki.caCert })
    const get = (url: string, connection = 'keep-alive') =>
      `GET ${url} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${ADMIN_TOKEN}\r\nConnection: ${connection}\r\n\r\n`
    socket.write(get(path) + get(`${CONFIGMAPS}/absent`) + get(path, 'close'))
    expect((await text(socket)).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(['200', '404', '200'])
  })
})

it('takes a large request that arrives while a large answer is still being sent', async () => {
  for (const name of 'abcdefgh') await server.post(CONFIGMAPS, configMap(name, { text: 'x'.repeat(1_000_000) }))
  const socket = connect({ host: '127.0.0.1', port: server.controlPlane.port, ca: server.pki.caCert })
  const head = `${CONFIGMAPS} HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${ADMIN_TOKEN}\r\n`
  socket.write(`GET ${head}\r\n`)
  await once(socket, 'readable')
  // Meanwhile the first answer fills the buffers.
  await server.get(CONFIGMAPS)
  const body = JSON.stringify(configMap('next', { text: 'x'.repeat(200_000) }))
  socket.write(`POST ${head}Connection: close\r\nContent-Length: ${body.length}\r\n\r\n${body}`)
  await server.get('/readyz')
  expect((await text(socket)).match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(['200', '201'])
})
