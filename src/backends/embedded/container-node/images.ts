/**
 * Runs `ctr images` for `kobe load`. A pod cannot do that here, because containerd does not
 * speak the version of the exec protocol that can end the input.
 */

import { execFile, spawn } from 'node:child_process'
import type { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import { CHANNEL } from '../../../api/exec-protocol.ts'

/** What we use of `ws`, which has no types of its own. */
interface Socket extends EventEmitter {
  send(data: Buffer): void
  pause(): void
  resume(): void
  close(): void
}

const CTR_IMAGES = ['--namespace=k8s.io', 'images']

export async function imagesOnNode(): Promise<string[]> {
  return (await promisify(execFile)('ctr', [...CTR_IMAGES, 'list', '--quiet'])).stdout.split('\n')
}

/** `root` leads to the `/` of a running node. */
export function serveCtr(request: IncomingMessage, head: Buffer, root: string): void {
  const { WebSocketServer } = createRequire(import.meta.url)('ws')
  const command = new URLSearchParams(request.url?.split('?')[1]).getAll('command')
  const args = [`--address=${root}/run/containerd/containerd.sock`, ...CTR_IMAGES, ...command]
  new WebSocketServer({ noServer: true }).handleUpgrade(request, request.socket, head, (client: Socket) =>
    runCtr(client, args),
  )
}

function runCtr(client: Socket, args: readonly string[]): void {
  const ctr = spawn('ctr', args)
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
