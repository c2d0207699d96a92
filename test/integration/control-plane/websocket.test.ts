import { once } from 'node:events'
import { Agent, WebSocket } from 'undici'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { ADMIN_TOKEN, CONFIGMAPS, configMap, startTestServer, type TestServer } from './harness.ts'

const WATCH = `${CONFIGMAPS}?watch=true&fieldSelector=metadata.name%3Da`
const UPGRADE = { connection: 'Upgrade', upgrade: 'websocket' }

let server: TestServer
beforeEach(async () => {
  server = await startTestServer()
})
afterEach(async () => {
  await server.close()
  expect(server.errors).toEqual([])
})

async function open(
  on: TestServer,
  path: string,
  credentials: object = { headers: { authorization: `Bearer ${ADMIN_TOKEN}` } },
) {
  const dispatcher = new Agent({ connect: { ca: on.pki.caCert } })
  const socket = new WebSocket(on.controlPlane.url + path, { dispatcher, ...credentials })
  const types: string[] = []
  socket.addEventListener('message', ({ data }) => types.push(JSON.parse(data).type))
  const closed = once(socket, 'close').then(([event]) => event.code)
  await once(socket, 'open')
  return { socket, types, closed }
}

it('sends one text message for each event, whatever its size', async () => {
  await server.post(CONFIGMAPS, configMap('a'))
  const { socket, types, closed } = await open(server, WATCH)
  await server.patch(`${CONFIGMAPS}/a`, { data: { text: 'ü'.repeat(400_000) } })
  await server.delete(`${CONFIGMAPS}/a`)
  await expect.poll(() => types, { timeout: 10_000 }).toEqual(['ADDED', 'MODIFIED', 'DELETED'])
  socket.close(1000)
  expect(await closed).toBe(1000)
})

it('closes normally when the server stops', async () => {
  const other = await startTestServer()
  const { closed } = await open(other, WATCH)
  await other.close()
  expect(await closed).toBe(1000)
})

it('takes the token from a subprotocol, and does not echo it', async () => {
  const bearer = `base64url.bearer.authorization.k8s.io.${Buffer.from(ADMIN_TOKEN).toString('base64url')}`
  const { socket } = await open(server, WATCH, { protocols: [bearer, 'base64.binary.k8s.io'] })
  expect(socket.protocol).toBe('base64.binary.k8s.io')
})

it.each([
  ['a wrong token', WATCH, 'wrong', 401],
  ['a user who may not watch', WATCH, 'weak', 403],
  ['a handshake without a key', WATCH, ADMIN_TOKEN, 400],
  ['a request that is no watch', CONFIGMAPS, ADMIN_TOKEN, 200],
])('gives an ordinary answer to %s', async (_name, path, token, status) => {
  expect((await server.get(path, { token, headers: UPGRADE })).status).toBe(status)
})
