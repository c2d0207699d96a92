/**
 * Runs `ctr images` on a node for `kobe load`. An exec into a pod cannot do this, because the node's containerd does
 * not support the version of the exec protocol that can close stdin.
 */

import { execFile, spawn } from 'node:child_process'
import type { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createRequire } from 'node:module'
import { promisify } from 'node:util'
import { CHANNEL } from '../../../api/exec-protocol.ts'

/** The part of a `ws` WebSocket that this file uses. The package has no types of its own. */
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

/** Upgrades the request to a WebSocket and connects it to `ctr images` on a running node. `root` is the path of that node's root folder. */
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
  // The client is also resumed if ctr closes its stdin early. The exit code of ctr decides whether that was a failure.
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
