/** A server whose pods really run, with a stand-in for their kubelet that echoes tunnels. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createServer, request, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import {
  type ControlPlane,
  createPki,
  startControlPlane,
} from '../../../src/embedded-kubernetes/control-plane/index.ts'

const PODS = '/api/v1/namespaces/default/pods'
const received: IncomingMessage[] = []
let kubelet: Server
let server: ControlPlane
let ca: string

function send(method: string, path: string, headers: object = {}, body?: object) {
  const all = { authorization: 'Bearer secret', 'content-type': 'application/json', ...headers }
  return request(`${server.url}${path}`, { method, headers: all, ca, agent: false }).end(JSON.stringify(body))
}

async function call(method: string, path: string, body?: object): Promise<string> {
  const [response] = await once(send(method, path, {}, body), 'response')
  return `${response.statusCode} ${await text(response)}`
}

const podWith = (name: string, spec: object = {}): object => ({
  metadata: { name },
  spec: { containers: [{ name: 'main', image: 'none' }], ...spec },
})

beforeAll(async () => {
  const pki = await createPki({ hosts: [] })
  const tls = { cert: pki.servingCert, key: pki.servingKey }
  ca = pki.caCert
  kubelet = createServer({ ...tls, ca, requestCert: true }, (incoming, outgoing) => {
    received.push(incoming)
    if (incoming.url?.includes('previous')) outgoing.writeHead(400).end('no earlier container')
    else outgoing.write('first line\n')
  })
  kubelet.on('upgrade', (incoming, socket) => {
    received.push(incoming)
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: ${incoming.headers.upgrade}\r\n\r\nhello `,
    )
    socket.pipe(socket)
  })
  await once(kubelet.listen(0, '127.0.0.1'), 'listening')
  const client = { ca, cert: pki.adminCert, key: pki.adminKey }
  server = await startControlPlane({
    ...{ storage: { type: 'memory' }, tls, clientCa: ca },
    tokens: [{ token: 'secret', user: 'admin', groups: ['system:masters'] }],
    containers: {
      kubelet: { ...client, host: '127.0.0.1', port: (kubelet.address() as AddressInfo).port },
      frontProxy: { ...client, user: 'admin' },
    },
  })
  await call('POST', '/api/v1/nodes', { metadata: { name: 'one' } })
  await call('POST', PODS, podWith('web', { nodeName: 'one' }))
})

afterAll(async () => {
  await server?.close()
  kubelet?.close().closeAllConnections()
})

test.each([
  [
    'GET',
    'websocket',
    'exec?command=a&command=b&stdin=true&tty=false',
    '/exec/default/web/main?input=1&command=a&command=b',
  ],
  ['POST', 'SPDY/3.1', 'portforward?ports=80', '/portForward/default/web?port=80'],
])("%s over %s is a tunnel to the kubelet, without the caller's credentials", async (method, upgrade, path, url) => {
  const protocols = `v5.channel.k8s.io, base64url.bearer.authorization.k8s.io.${btoa('secret')}`
  const headers = { connection: 'Upgrade', upgrade, 'sec-websocket-protocol': protocols, 'x-remote-user': 'root' }
  const [, socket, head] = (await once(send(method, `${PODS}/web/${path}`, headers), 'upgrade')) as [
    unknown,
    Duplex,
    Buffer,
  ]
  let echoed = String(head)
  socket.on('data', (data) => {
    echoed += data
  })
  socket.write('again')
  await expect.poll(() => echoed, { timeout: 30_000 }).toBe('hello again')
  socket.destroy()
  expect(received.at(-1)).toMatchObject({ url, headers: { upgrade, 'sec-websocket-protocol': 'v5.channel.k8s.io' } })
  expect(received.at(-1)?.rawHeaders.join()).not.toMatch(/authorization|x-remote/i)
  await expect.poll(() => received.at(-1)?.socket.destroyed, { timeout: 30_000 }).toBe(true)
})

test('a log is streamed until its client leaves, and a refusal becomes a Status', async () => {
  const [response] = await once(send('GET', `${PODS}/web/log?follow=true&other=1`), 'response')
  expect(String((await once(response, 'data'))[0])).toBe('first line\n')
  expect(received.at(-1)?.url).toBe('/containerLogs/default/web/main?follow=true')
  response.destroy()
  await expect.poll(() => received.at(-1)?.socket.destroyed, { timeout: 30_000 }).toBe(true)
  expect(await call('GET', `${PODS}/web/log?previous=true`)).toMatch(/^400 .*"message":"no earlier container"/)
})

test.each(['GET', 'OPTIONS'])('the proxy takes %s, and needs the address of a pod', async (method) => {
  expect(await call(method, `${PODS}/web:80/proxy/metrics`)).toMatch(/^400 .*address not allowed/)
  expect(await call(method, '/api/v1/nodes/n/proxy/metrics/cadvisor')).toMatch(/^404 .*read usage from metrics.k8s.io/)
  expect(await call('PUT', '/api/v1/namespaces/default/services/absent/proxy')).toMatch(/^404 .*not found/)
})

test('the root of the proxy redirects to its form with a slash', async () => {
  await call('POST', PODS, podWith('pages'))
  await call('PUT', `${PODS}/pages/status`, { ...podWith('pages'), status: { podIP: '192.0.2.1' } })
  const [response] = await once(send('GET', `${PODS}/pages/proxy?a=b`), 'response')
  expect([response.resume().statusCode, response.headers.location]).toEqual([301, 'proxy/?a=b'])
})

test('a pod gets the token and the pull secrets of its ServiceAccount, which must exist', async () => {
  const create = (name: string, spec: object) =>
    call('POST', PODS, podWith(name, { serviceAccountName: 'app', ...spec }))
  expect(await create('early', {})).toMatch(/^403 .*error looking up service account default\/app/)
  const account = { metadata: { name: 'app' }, imagePullSecrets: [{ name: 'registry' }] }
  await call('POST', '/api/v1/namespaces/default/serviceaccounts', account)
  const { spec } = JSON.parse((await create('mounted', {})).slice(4))
  expect(spec).toMatchObject({
    imagePullSecrets: account.imagePullSecrets,
    volumes: [{ projected: { sources: [{ serviceAccountToken: { path: 'token' } }, {}, {}] } }],
    containers: [{ volumeMounts: [{ name: spec.volumes[0].name, readOnly: true }] }],
  })
  expect(JSON.parse((await create('copy', spec)).slice(4)).spec).toEqual(spec)
  expect(await create('bare', { automountServiceAccountToken: false })).toMatch(/^201 (?!.*volumeMounts)/)
})
