import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { startScriptedServer } from '../../test/support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../test/support/fixtures/certificates.ts'
import { download, request } from './request.ts'

test('a request through a proxy authenticates there, and still verifies the server', async () => {
  const { ca, server: tls } = await createTestCertificates()
  await using server = await startScriptedServer(({ body }, response) => response.end(body), tls)
  const credentials: unknown[] = []
  await using proxy = createServer().on('connect', ({ headers }, socket) => {
    credentials.push(headers['proxy-authorization'])
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    pipeline(socket, connect(Number(new URL(server.url).port), '127.0.0.1'), socket, () => socket.destroy())
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const options = {
    body: 'hello',
    headers: {},
    signal: new AbortController().signal,
    maxResponseBytes: 100,
    proxy: new URL(`http://user:word@127.0.0.1:${(proxy.address() as AddressInfo).port}`),
  }
  expect(await request(server.url, { ...options, ca })).toMatchObject({ status: 200, text: 'hello' })
  expect(credentials).toEqual([`Basic ${btoa('user:word')}`])
  await expect(request(server.url, options)).rejects.toThrow('UNABLE_TO_VERIFY')
})

test('the body of a response is limited, or not read at all', async () => {
  await using server = await startScriptedServer((_request, response) => response.write('x'.repeat(200)))
  const options = { signal: new AbortController().signal, proxy: undefined }
  await expect(request(server.url, { ...options, maxResponseBytes: 100 })).rejects.toMatchObject({ tooLarge: true })
  expect(await request(server.url, { ...options, maxResponseBytes: 0 })).toMatchObject({ status: 200, text: '' })
  const forwarded = request(server.url, { ...options, proxy: new URL(server.url), maxResponseBytes: 100 })
  await expect(forwarded).rejects.toMatchObject({ tooLarge: true })
  expect(server.requests.map(({ method }) => method)).toEqual(['GET', 'GET', 'GET'])
})

test('a download follows redirects, but not for ever', async () => {
  await using server = createServer(({ url }, response) =>
    url === '/file'
      ? response.end('content')
      : response.writeHead(302, { location: url === '/moved' ? '/file' : '/loop' }).end(),
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const get = (path: string) =>
    text(download(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, new AbortController().signal))
  expect(await get('/moved')).toBe('content')
  await expect(get('/loop')).rejects.toThrow('HTTP 302')
})
