import { describe, expect, it } from 'vitest'
import { ORIGIN_HEADERS, requestHeaders, responseHeaders } from './relay-headers.ts'

describe('headers of a request', () => {
  it('keep order, case and repetition', () => {
    const raw = ['Accept', 'a', 'X-Custom', '1', 'x-custom', '2']
    expect(requestHeaders(raw, ORIGIN_HEADERS)).toEqual(raw)
  })

  it.each([
    'Authorization',
    'Host',
    'Connection',
    'Keep-Alive',
    'Proxy-Authorization',
    'TE',
    'Transfer-Encoding',
    'Upgrade',
    'Expect',
    'X-Remote-User',
    'X-Remote-Extra-A',
    'X-Forwarded-For',
    'Forwarded',
  ])('%s is not forwarded', (name) => {
    expect(requestHeaders([name, 'x', 'Accept', 'y'], ORIGIN_HEADERS)).toEqual(['Accept', 'y'])
  })

  it('that impersonate are forwarded, or a permission test would silently run as the administrator', () => {
    expect(requestHeaders(['Impersonate-User', 'dev', 'Impersonate-Group', 'g'], ORIGIN_HEADERS)).toHaveLength(4)
  })

  it('named by Connection are not forwarded', () => {
    expect(requestHeaders(['Connection', 'close, X-Hop', 'X-Hop', '1', 'X-Other', '2'], ORIGIN_HEADERS)).toEqual([
      'X-Other',
      '2',
    ])
  })
})

describe('headers of an upgrade', () => {
  it('carry the protocol but not the token in it', () => {
    const raw = [
      'Connection',
      'keep-alive, Upgrade',
      'Upgrade',
      'websocket',
      'Sec-WebSocket-Protocol',
      'v5.channel.k8s.io, base64url.bearer.authorization.k8s.io.abc',
      'Sec-WebSocket-Key',
      'k',
      'Authorization',
      'Bearer t',
    ]
    expect(requestHeaders(raw, ORIGIN_HEADERS)).toEqual([
      'Sec-WebSocket-Protocol',
      'v5.channel.k8s.io',
      'Sec-WebSocket-Key',
      'k',
    ])
  })
})

describe('response headers', () => {
  it('lose only what is about the connection, and the request id of the cluster', () => {
    const raw = [
      'Content-Length',
      '3',
      'Transfer-Encoding',
      'chunked',
      'Connection',
      'close',
      'Warning',
      '299 - "w"',
      'X-Request-Id',
      'a',
    ]
    expect(responseHeaders(raw, 'own')).toEqual(['Content-Length', '3', 'Warning', '299 - "w"', 'x-request-id', 'own'])
  })
})
