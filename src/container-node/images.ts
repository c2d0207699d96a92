/**
 * Runs `ctr images` for `kobe load`, which arrives through the node's proxy. A pod cannot do that here, because containerd does not
 * speak the version of the exec protocol that can end the input.
 */
import { spawn } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { type EventEmitter, once } from 'node:events'
import { createServer } from 'node:https'
import { createRequire } from 'node:module'
import type { TLSSocket } from 'node:tls'
import { CHANNEL, IMAGE_PORT } from '../api/exec-protocol.ts'
import type { Pki } from '../control-plane/index.ts'
import { CTR_IMAGES } from './programs.ts'

/** What we use of `ws`, which has no types of its own. */
interface Socket extends EventEmitter {
  send(data: Buffer): void
  pause(): void
  resume(): void
  close(): void
}

export async function serveImages({ caCert: ca, servingCert: cert, servingKey: key, adminCert }: Pki): Promise<void> {
  const { fingerprint256 } = new X509Certificate(adminCert)
  const server = createServer({ ca, cert, key, requestCert: true }, (_request, response) =>
    response.writeHead(426).end(),
  )
  server.on('upgrade', (request, socket: TLSSocket, head) => {
    // The CA also signs the certificates of the cluster's users, and only the API server has checked the caller's rights.
    if (socket.getPeerCertificate().fingerprint256 !== fingerprint256) {
      socket.destroy()
      return
    }
    const { WebSocketServer } = createRequire(import.meta.url)('ws')
    const args = new URLSearchParams(request.url?.split('?')[1]).getAll('command')
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (client: Socket) =>
      runCtr(client, args),
    )
  })
  await once(server.listen(IMAGE_PORT, '127.0.0.1'), 'listening')
}

function runCtr(client: Socket, args: readonly string[]): void {
  const ctr = spawn('ctr', [...CTR_IMAGES, ...args])
  const sendOn = (channel: number) => (data: Buffer) => client.send(Buffer.concat([Uint8Array.of(channel), data]))
  ctr.stdout.on('data', sendOn(CHANNEL.stdout))
  ctr.stderr.on('data', sendOn(CHANNEL.stderr))
  ctr.on('error', ({ message }) => sendOn(CHANNEL.stderr)(Buffer.from(message)))
  // If ctr stops reading, its exit code says whether that is a failure.
  for (const event of ['drain', 'error', 'close']) ctr.stdin.on(event, () => client.resume())
  client.on('message', (data: Buffer) => {
    if (data[0] === CHANNEL.close) ctr.stdin.end()
    else if (ctr.stdin.writable && !ctr.stdin.write(data.subarray(1))) client.pause()
  })
  for (const event of ['close', 'error']) client.on(event, () => ctr.kill())
  ctr.on('close', (code, signal) => {
    const status =
      code === 0 ? { status: 'Success' } : { status: 'Failure', message: `ctr exited with ${signal ?? code}` }
    sendOn(CHANNEL.status)(Buffer.from(JSON.stringify(status)))
    client.close()
  })
}
