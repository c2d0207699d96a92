import { expect, it } from 'vitest'
import { clientCurves, serverCurves } from './loopback-curves.ts'

it.each(['127.0.0.1', '127.0.0.2', '::1', 'localhost'])('a server on %s offers only cheap curves', (host) => {
  expect(serverCurves(host)).toEqual({ ecdhCurve: 'X25519:P-256' })
})

it.each(['0.0.0.0', '::', '', '192.0.2.1', 'fe80::1%eth0'])('a server on "%s" keeps the default curves', (host) => {
  expect(serverCurves(host)).toEqual({})
})

it('a client keeps the default curves for a server on another machine', () => {
  expect(clientCurves(new URL('https://192.0.2.1'))).toEqual({})
})
