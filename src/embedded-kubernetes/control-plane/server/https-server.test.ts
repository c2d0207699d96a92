import { once } from 'node:events'
import { connect } from 'node:tls'
import { expect, it, onTestFinished } from 'vitest'
import { clientCurves } from '../../../net/loopback-curves.ts'
import { createPki } from '../../../pki/index.ts'
import { listenHttps } from './https-server.ts'

it.each([
  [clientCurves(new URL('https://127.0.0.1')).ecdhCurve!, 'X25519'],
  ['P-384:P-256', 'prime256v1'],
])('on loopback, a client that offers %s gets the cheap key exchange %s', async (ecdhCurve, name) => {
  const host = '127.0.0.1'
  const { caCert: ca, servingCert: cert, servingKey: key } = await createPki({ hosts: [host] })
  const server = await listenHttps(
    { host, port: 0, cert, key, clientCa: ca, onError: () => undefined },
    async () => undefined,
  )
  onTestFinished(() => server.close())
  const socket = connect({ host, port: server.port, ca, ecdhCurve })
  await once(socket, 'secureConnect')
  const chosen = socket.getEphemeralKeyInfo()
  socket.destroy()
  expect(chosen).toMatchObject({ name })
})
