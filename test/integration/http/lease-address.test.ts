/** Clients that drop the path of the server URL, show a ServiceAccount token, or watch over WebSocket. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import type { TLSSocket } from 'node:tls'
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { systemClock } from '../../../src/kube/clock.ts'
import {
  type ConnectFixture,
  createConnectPki,
  type Lease,
  readAll,
  type SendOptions,
  startConnect,
} from './connect-fixture.ts'

const base64url = (text: string) => Buffer.from(text).toString('base64url')
const jwt = (subject: string, kid = 'key-1') => `${base64url(JSON.stringify({ kid }))}.${subject}.signature`
const READER = jwt('reader')
const USERS = { [READER]: 'system:serviceaccount:default:reader', [jwt('nobody')]: 'system:anonymous' }
const KUBECTL = { 'user-agent': 'kubectl/v1.35.0 (linux/amd64) kubernetes/6645204' }
const WATCH = '/api/v1/pods?watch=true'
const REVIEW = '/apis/authentication.k8s.io/v1/tokenreviews'

let fixture: ConnectFixture
let lease: Lease
let skippedMs = 0

const callerOf = ({ url, socket, headers }: IncomingMessage) => ({
  url,
  certificate: (socket as TLSSocket).authorized,
  authorization: headers.authorization,
})

beforeAll(createConnectPki)
beforeEach(async () => {
  fixture = await startConnect({}, { clock: { ...systemClock, monotonic: () => systemClock.monotonic() + skippedMs } })
  lease = await fixture.boundLease()
  fixture.guest.handler = async (incoming, response) => {
    if (incoming.url === WATCH) return response.write('event')
    if (incoming.url === '/openid/v1/jwks') return response.end('{"keys":[{"kid":"key-1"}]}')
    if (incoming.url !== REVIEW) return response.end(JSON.stringify(callerOf(incoming)))
    const username = USERS[JSON.parse(await readAll(incoming)).spec.token]
    return response.end(JSON.stringify({ status: { authenticated: username !== undefined, user: { username } } }))
  }
  fixture.guest.onUpgrade = (_incoming, socket) =>
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n')
})
afterEach(() => fixture.close())

const json = async (path: string, options: SendOptions) =>
  JSON.parse(await (await fixture.send(lease, path, options)).text())
const status = async (path: string, options: SendOptions) =>
  (await fixture.send(lease, path, options)).response.resume().statusCode
const paths = () => fixture.guest.seen.map(({ url }) => url)
const release = () => fixture.world.call('DELETE', `/v1/leases/${lease.id}`)

function webSocket(headers: Record<string, string> = { authorization: `Bearer ${lease.token}` }) {
  const options = {
    ca: fixture.ownCa,
    agent: false,
    headers: { connection: 'Upgrade', upgrade: 'websocket', ...headers },
  }
  return request(fixture.running.httpsUrl + WATCH, options).end()
}

describe('a client that drops the path', () => {
  it('reaches its cluster on every replica', async () => {
    for (const via of [fixture.running, await fixture.replica()]) {
      for (const url of ['/', '/apis', '/readyz?verbose', '/metrics']) {
        expect(await json(url, { dropPath: true, via })).toEqual({ url, certificate: true })
      }
    }
  })

  it("leaves Kobe its own routes, and never shows kubectl Kobe's health", async () => {
    expect(await status('/v1/leases', { dropPath: true })).toBe(401)
    expect(await status('/metrics', { dropPath: true, token: jwt('prometheus') })).toBe(200)
    expect(await status('/readyz', { dropPath: true, token: 'of-an-ended-lease', headers: KUBECTL })).toBe(401)
    await release()
    expect(await status('/readyz', { dropPath: true })).toBe(409)
    expect(paths()).toEqual([])
  })
})

describe('a ServiceAccount token', () => {
  it("is reviewed once and forwarded without the administrator's certificate", async () => {
    const caller = { certificate: false, authorization: `Bearer ${READER}` }
    for (const dropPath of [false, true]) expect(await json('/api', { token: READER, dropPath })).toMatchObject(caller)
    await once(webSocket({ authorization: `Bearer ${READER}` }), 'upgrade')
    expect(callerOf(fixture.guest.seen.at(-1)!)).toMatchObject(caller)
    expect(paths().filter((path) => path === REVIEW)).toHaveLength(1)
    expect(JSON.stringify(fixture.world.logs)).toContain(USERS[READER])
    expect(JSON.stringify(fixture.world.logs)).not.toContain(READER)
  })

  it('is not forwarded unless the cluster accepts it as a ServiceAccount', async () => {
    for (const token of [jwt('unknown'), jwt('nobody'), 'a.b.c']) expect(await status('/api', { token })).toBe(401)
    fixture.guest.handler = (_incoming, response) => response.writeHead(500).end()
    expect(await status('/api', { token: READER })).toBe(502)
    fixture.guest.handler = (_incoming, response) => response.write('x'.repeat(100_000))
    expect(await status('/api', { token: READER })).toBe(502)
    expect(paths()).not.toContain('/api')
  })

  it('is shown to no cluster when none or two of them claim its key', async () => {
    expect(await status('/api', { token: jwt('reader', 'key-2'), dropPath: true })).toBe(401)
    await fixture.boundLease()
    expect(await status('/api', { token: READER, dropPath: true })).toBe(401)
    expect(new Set(paths())).toEqual(new Set(['/openid/v1/jwks']))
  })

  it('is asked to retry while the keys of a cluster cannot be read', async () => {
    fixture.guest.handler = (_incoming, response) => response.writeHead(500).end()
    expect(await status('/api', { token: READER, dropPath: true })).toBe(503)
  })

  it('still finds its cluster when a later read of the keys fails', async () => {
    expect(await status('/api', { token: READER, dropPath: true })).toBe(200)
    const healthy = fixture.guest.handler
    fixture.guest.handler = (incoming, response) =>
      incoming.url === '/openid/v1/jwks' ? response.writeHead(500).end() : healthy(incoming, response)
    skippedMs += 61_000
    expect(await status('/api', { token: READER, dropPath: true })).toBe(200)
    expect(paths().filter((path) => path === '/openid/v1/jwks')).toHaveLength(2)
  })

  it('is cut with the lease', async () => {
    const watch = await fixture.send(lease, WATCH, { token: READER })
    await Promise.all([expect(watch.text()).rejects.toThrow('aborted'), release()])
    expect(await status('/api', { token: READER })).toBe(401)
  })
})

describe('a watch over WebSocket', () => {
  it('does not count against the limit of two tunnels, and may carry its token as a subprotocol', async () => {
    const protocols = `base64url.bearer.authorization.k8s.io.${base64url(lease.token)}, binary.k8s.io`
    for (let open = 0; open < 3; open += 1) await once(webSocket({ 'sec-websocket-protocol': protocols }), 'upgrade')
    expect(fixture.guest.seen.at(-1)?.headers['sec-websocket-protocol']).toBe('binary.k8s.io')
  })

  it('is streamed when the cluster answers without upgrading, until the client leaves', async () => {
    fixture.guest.onUpgrade = (_incoming, socket) => socket.resume().write('HTTP/1.1 200 OK\r\n\r\nevent')
    const [response] = await once(webSocket(), 'response')
    expect(String(await once(response, 'data'))).toBe('event')
    response.destroy()
    await once(fixture.guest.seen[0]!.socket, 'end')
  })
})
