/** A stand-in for an image registry: the pull side of the OCI distribution API for one image, with a private CA and a login. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { createPki } from '../../../src/pki/index.ts'

export interface TestRegistry {
  /** `address:port` */
  readonly host: string
  readonly login: { readonly username: string; readonly password: string }
  readonly ca: string
  stop(): void
}

const MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
const digestOf = (bytes: Buffer): string => `sha256:${hash('sha256', bytes)}`

/** Serves an archive of `packImage` under every name and tag, on this machine's address in the network of `nodeAddress`. */
export async function startRegistry(archive: string, nodeAddress: string): Promise<TestRegistry> {
  const address = await addressFacing(nodeAddress)
  const part = (file: string) => execFileSync('tar', ['-xOf', archive, file], { maxBuffer: 1 << 26 })
  const [config, layer] = [part('config.json'), part('layer.tar')]
  const describe = (type: string, bytes: Buffer) => ({
    mediaType: `application/vnd.oci.image.${type}`,
    digest: digestOf(bytes),
    size: bytes.length,
  })
  const parts = { config: describe('config.v1+json', config), layers: [describe('layer.v1.tar', layer)] }
  const manifest = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType: MANIFEST, ...parts }))
  const login = { username: 'ci', password: 'a "quoted": #password' }
  const pki = await createPki({ hosts: [address] })
  const server = createServer({ cert: pki.servingCert, key: pki.servingKey }, ({ url = '', headers }, answer) => {
    if (headers.authorization !== `Basic ${btoa(`${login.username}:${login.password}`)}`) {
      answer.writeHead(401, { 'www-authenticate': 'Basic realm="test"' }).end()
      return
    }
    const body = [config, layer].find((blob) => url.includes(`/blobs/${digestOf(blob)}`)) ?? manifest
    const type = body === manifest ? MANIFEST : 'application/octet-stream'
    answer.writeHead(200, {
      'content-type': type,
      'content-length': body.length,
      'docker-content-digest': digestOf(body),
    })
    answer.end(body)
  })
  await once(server.listen(0, address), 'listening')
  const { port } = server.address() as AddressInfo
  return { host: `${address}:${port}`, login, ca: pki.caCert, stop: () => server.close().closeAllConnections() }
}

/** Connecting a UDP socket chooses the route, and sends nothing. */
async function addressFacing(peer: string): Promise<string> {
  const socket = createSocket('udp4')
  socket.connect(9, peer)
  await once(socket, 'connect')
  const { address } = socket.address()
  socket.close()
  return address
}
