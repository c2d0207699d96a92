import { expect, test } from 'vitest'
import { proxyFor } from './proxy.ts'

test.each([
  ['https://kobe.test', '', true],
  ['http://kobe.test', '', false],
  ['https://localhost', '', false],
  ['https://127.0.0.2', '', false],
  ['https://[::1]:7443', '', false],
  ['https://kobe.test', '*', false],
  ['https://a.kobe.test', 'other.test, KOBE.test', false],
  ['https://notkobe.test', 'kobe.test', true],
  ['https://kobe.test', '.kobe.test', true],
  ['https://a.kobe.test', '*.kobe.test', false],
  ['https://kobe.test', 'kobe.test:443', false],
  ['https://kobe.test:7443', 'kobe.test:443', true],
  ['https://192.0.2.7', '192.0.2.0/24', false],
  ['https://192.0.2.7', '192.0.2.0/30,192.0.2.0/99', true],
  ['https://[2001:db8::1]', '2001:db8::/32', false],
])('%s with no_proxy=%j is proxied: %s', (url, noProxy, proxied) => {
  const proxy = proxyFor(new URL(url), { HTTPS_PROXY: 'proxy.test:3128', no_proxy: noProxy })
  expect(proxy?.origin).toBe(proxied ? 'http://proxy.test:3128' : undefined)
})

test('an unsupported proxy is rejected without printing its password', () => {
  const choose = () => proxyFor(new URL('https://kobe.test'), { HTTPS_PROXY: 'socks5://me:secret@proxy.test' })
  expect(choose).toThrow(/^HTTPS_PROXY is not an http:\/\/ or https:\/\/ URL$/)
})
