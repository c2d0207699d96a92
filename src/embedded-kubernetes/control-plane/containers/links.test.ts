import { once } from 'node:events'
import { createServer, get, type OutgoingHttpHeaders, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { underProxy } from './links.ts'
import { relay } from './relay.ts'

const HTML = { 'content-type': 'text/html; charset=utf-8' }

async function serve(listener: RequestListener): Promise<{ host: string; port: number }> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => server[Symbol.asyncDispose]())
  await once(server, 'listening')
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
}

async function proxied(headers: OutgoingHttpHeaders, body: string | Buffer = '', method = 'GET') {
  const length = { 'content-length': Buffer.byteLength(body) }
  const pod = await serve((_, response) => response.writeHead(200, { ...headers, ...length }).end(body))
  const rewrite = (answer: Parameters<typeof underProxy>[0]) =>
    underProxy(answer, { prefix: '/p', authority: 'pod:80' })
  const proxy = await serve((http, response) => relay({ http, response }, { ...pod, path: '/' }, { rewrite }))
  const [answer] = await once(get({ ...proxy, method, agent: false }), 'response')
  return { headers: answer.headers, body: await text(answer) }
}

test.each([
  ['<a href="/x?y=1">ü</a>', '<a href="/p/x?y=1">ü</a>'],
  ["<IMG alt='src=/x' SRC = '/x'/><form action=/x>", "<IMG alt='src=/x' SRC = '/p/x'/><form action=/p/x>"],
  ['<a href="http://pod:80/x">', '<a href="/p/x">'],
  ['<script src="/x">"<a href=/x>"</script><a href=/x>', '<script src="/p/x">"<a href=/x>"</script><a href=/p/x>'],
])('the page %s is served as %s', async (page, served) => {
  expect((await proxied(HTML, page)).body).toBe(served)
})

test.each([
  ['other hosts and relative links', '<a href="//other/x"><a href="https://other/x"><a href="x/y"><a href>'],
  ['links that lead to the proxy', '<a href="/p/x">'],
  ['what is not a link', '<!-- <a href="/x"> --><div href="/x" data="/x"> href="/x"'],
  ['a large page', `<a href="/x">${' '.repeat(5 << 20)}`],
  ['markup that never ends', '<script <!-- <a x="'.repeat(100_000)],
])('the proxy changes nothing in %s', async (_what, page) => {
  expect((await proxied(HTML, page)).body === page).toBe(true)
})

test('a compressed page and a redirect are rewritten, and other content is not', async () => {
  const [link, zipped] = ['<a href="/x">', { ...HTML, 'content-encoding': 'gzip' }]
  const page = await proxied(zipped, gzipSync(link))
  expect([page.body, page.headers['content-encoding']]).toEqual(['<a href="/p/x">', undefined])
  expect((await proxied(zipped, gzipSync(link), 'HEAD')).body).toBe('')
  expect((await proxied({ location: '/login' })).headers.location).toBe('/p/login')
  expect((await proxied({ 'content-type': 'text/plain' }, link)).body).toBe(link)
})
