import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { FakeClock } from '../../../../../test/support/fakes/fake-clock.ts'
import { type ScriptedServer, startScriptedServer } from '../../../../../test/support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../../../../test/support/fixtures/certificates.ts'
import { systemClock } from '../../../../kube/clock.ts'
import type { RequestOptions } from '../../../../net/request.ts'
import { createPublicFetch, FETCH_TIMEOUT_MS, MAX_BODY_BYTES, type PublicFetchDeps } from './fetch-public.ts'
import { addressRefusal } from './public-address.ts'

const PUBLIC = { address: '93.184.215.14', family: 4 }
const PRIVATE = { address: '10.0.0.5', family: 4 }
const ADDON = 'https://addons.example.com/a'

let server: ScriptedServer
let port: string
let ca: string

beforeAll(async () => {
  const certificates = await createTestCertificates()
  ca = certificates.ca
  server = await startScriptedServer((_request, response) => response.end('hello'), certificates.server)
  port = new URL(server.url).port
})
afterAll(() => server.close())
beforeEach(() => server.answer((_request, response) => response.end('hello')))

/** Of this machine's own addresses 127.0.0.1 alone counts as public, and `localhost` is a name like any other. */
function fetcher(more: Partial<PublicFetchDeps> = {}) {
  return createPublicFetch({
    clock: systemClock,
    ca,
    proxyFor: () => undefined,
    hostRefusal: () => undefined,
    addressRefusal: (address) => (address === '127.0.0.1' ? undefined : addressRefusal(address)),
    resolve: async () => [{ address: '127.0.0.1', family: 4 }],
    ...more,
  })
}

/** Applies the real rules, records what would be requested, and opens nothing. */
function recorder(more: Partial<PublicFetchDeps> = {}, location?: string) {
  const sent: (RequestOptions & { url: string })[] = []
  const fetch = createPublicFetch({
    clock: systemClock,
    proxyFor: () => undefined,
    resolve: async () => [PUBLIC],
    async request(url, options) {
      sent.push({ url, ...options })
      return { status: location === undefined ? 200 : 302, headers: { location }, text: '' }
    },
    ...more,
  })
  return { fetch, sent }
}

test('the response body is read over verified TLS', async () => {
  expect(await fetcher()(`https://localhost:${port}/a`)).toEqual({ state: 'answered', status: 200, text: 'hello' })
})

test('a status outside 2xx is returned as a response', async () => {
  server.answer((_request, response) => response.writeHead(503).end('later'))
  expect(await fetcher()(`https://localhost:${port}/a`)).toMatchObject({ state: 'answered', status: 503 })
})

test('a certificate of an unknown authority is not trusted', async () => {
  const { ca: _ca, ...deps } = { ca }
  const fetch = createPublicFetch({
    ...deps,
    clock: systemClock,
    hostRefusal: () => undefined,
    addressRefusal: () => undefined,
    resolve: async () => [{ address: '127.0.0.1', family: 4 }],
  })
  expect((await fetch(`https://localhost:${port}/a`)).state).toBe('unreachable')
})

test('a certificate for another name is not trusted', async () => {
  expect((await fetcher()(`https://addons.example.com:${port}/a`)).state).toBe('unreachable')
})

describe('by the usual rules', () => {
  test.each([
    ['http://example.com/', 'only https'],
    ['file:///etc/passwd', 'only https'],
    ['ftp://example.com/', 'only https'],
    ['https://user:secret@example.com/', 'user name or password'],
    ['https://127.0.0.1/', 'loopback'],
    ['https://[::ffff:10.0.0.1]/', 'private'],
    ['https://kubernetes.default.svc/', 'local network or the cluster'],
    ['not a url', 'not a URL'],
  ])('%s is refused: %s', async (url, reason) => {
    const { fetch, sent } = recorder()
    expect(await fetch(url)).toMatchObject({ state: 'refused', reason: expect.stringContaining(reason) })
    expect(sent).toEqual([])
  })
})

test.each([undefined, new URL('http://proxy.test')])(
  'a name with one private address is refused, with proxy %s',
  async (proxy) => {
    const { fetch, sent } = recorder({ resolve: async () => [PUBLIC, PRIVATE], proxyFor: () => proxy })
    expect(await fetch(ADDON)).toEqual({
      state: 'refused',
      reason: 'addons.example.com: 10.0.0.5 is a private address',
    })
    expect(sent).toEqual([])
  },
)

test('a name is looked up once per connection, so an answer that changes after the check is never used', async () => {
  let lookups = 0
  const { fetch, sent } = recorder({ resolve: async () => [lookups++ === 0 ? PUBLIC : PRIVATE] })
  expect((await fetch(ADDON)).state).toBe('answered')
  const used = await new Promise((resolve) => sent[0]?.lookup?.('any', { all: true }, (_error, all) => resolve(all)))
  expect([used, lookups]).toEqual([[PUBLIC], 1])
  expect((await fetch(ADDON)).state).toBe('refused')
})

test('a name that only the proxy can resolve is fetched through it', async () => {
  const proxy = new URL('http://proxy.test')
  const { fetch, sent } = recorder({ resolve: () => Promise.reject(new Error('ENOTFOUND')), proxyFor: () => proxy })
  expect((await fetch(ADDON)).state).toBe('answered')
  expect(sent).toMatchObject([{ url: ADDON, proxy }])
})

describe('redirects', () => {
  const redirectTo = (location: string): void =>
    server.answer(({ path }, response) =>
      path === '/end' ? response.end('end') : response.writeHead(302, { location }).end(),
    )

  test('are followed', async () => {
    redirectTo('/end')
    expect(await fetcher()(`https://localhost:${port}/a`)).toMatchObject({ status: 200, text: 'end' })
  })

  test.each([
    ['http://example.com/', 'only https'],
    ['https://169.254.169.254/latest/meta-data', 'link-local'],
    ['https://[::1]/', 'loopback'],
  ])('to %s are refused: %s', async (location, reason) => {
    const { fetch, sent } = recorder({}, location)
    expect(await fetch(ADDON)).toMatchObject({ state: 'refused', reason: expect.stringContaining(reason) })
    expect(sent.map(({ url }) => url)).toEqual([ADDON])
  })

  test('end after five', async () => {
    redirectTo('/again')
    const before = server.requests.length
    expect(await fetcher()(`https://localhost:${port}/a`)).toMatchObject({ reason: 'more than 5 redirects' })
    expect(server.requests.length - before).toBe(6)
  })
})

test('an answer larger than 10 MiB is refused', async () => {
  server.answer((_request, response) => response.end(Buffer.alloc(MAX_BODY_BYTES + 1, 'x')))
  expect(await fetcher()(`https://localhost:${port}/a`)).toEqual({
    state: 'refused',
    reason: 'the answer is larger than 10 MiB',
  })
})

test('a body that does not end is given up at the deadline', async () => {
  const clock = new FakeClock()
  const arrived = new Promise<void>((resolve) => {
    server.answer((_request, response) => {
      response.write('part')
      resolve()
    })
  })
  const result = fetcher({ clock })(`https://localhost:${port}/a`)
  await arrived
  await clock.advance(FETCH_TIMEOUT_MS)
  expect(await result).toEqual({ state: 'unreachable', reason: 'no whole answer within 5 s' })
})

test('a look-up that does not end is given up at the deadline', async () => {
  const clock = new FakeClock()
  const result = recorder({ clock, resolve: () => new Promise(() => undefined) }).fetch('https://example.com/')
  await clock.advance(FETCH_TIMEOUT_MS)
  expect((await result).state).toBe('unreachable')
})

test('a name that does not resolve is not refused, because it may appear later', async () => {
  const resolve = () => Promise.reject(new Error('getaddrinfo ENOTFOUND example.com'))
  expect(await recorder({ resolve }).fetch('https://example.com/')).toEqual({
    state: 'unreachable',
    reason: 'getaddrinfo ENOTFOUND example.com',
  })
})
