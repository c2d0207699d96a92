/** Runs a command in a pod of a leased cluster, over the WebSocket protocol of `kubectl exec`. */

import type { EventEmitter } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createRequire } from 'node:module'
import { CHANNEL, EXEC_PROTOCOL } from '../api/exec-protocol.ts'
import { errorMessage } from '../base/error-message.ts'
import { MAX_FILE_BYTES, overTheLimit } from '../base/size-limits.ts'
import { readBounded } from '../net/bounded-read.ts'
import { KobeError } from './errors.ts'
import { tlsOptions } from './open-request.ts'
import { ANSWER_TIMEOUT_MS, type ApiTarget } from './transport.ts'

/** The part of a `ws` WebSocket that this file uses. The package has no types of its own. */
interface Socket extends EventEmitter {
  send(data: Buffer, done: () => void): void
  ping(): void
  terminate(): void
}
interface Library {
  readonly WebSocket: new (url: URL, protocol: string, options: object) => Socket
}

/** How often the socket is pinged. Without pings, an ingress would close the connection of a command that stays silent. */
const PING_INTERVAL_MS = 15_000

export interface PodCommand {
  /** Resolves when the bytes have left this process, or the command has ended. */
  write(chunk: Uint8Array): Promise<void>
  endInput(): Promise<void>
  /** Resolves with the standard output. Rejects with a `KobeError` unless the command succeeds. */
  readonly done: Promise<string>
}

/** Starts a command in the pod whose API path is `pod`. Aborting `signal` closes the connection. */
export async function execInPod(
  cluster: ApiTarget,
  pod: string,
  command: readonly string[],
  signal: AbortSignal,
): Promise<PodCommand> {
  const url = new URL(`${cluster.endpoint}${pod}/exec?stdin=true&stdout=true&stderr=true`)
  for (const word of command) url.searchParams.append('command', word)
  const { WebSocket } = createRequire(import.meta.url)('ws') as Library
  const socket = new WebSocket(url, EXEC_PROTOCOL, {
    ...(await tlsOptions(url, cluster.ca, signal)),
    headers: { authorization: `Bearer ${cluster.token}` },
    handshakeTimeout: ANSWER_TIMEOUT_MS,
    perMessageDeflate: false,
  })
  const done = outcomeOf(socket, signal)
  await Promise.race([done, new Promise((opened) => socket.once('open', opened))])
  const pings = setInterval(() => socket.ping(), PING_INTERVAL_MS)
  socket.once('close', () => clearInterval(pings))
  // Errors of a send are ignored here. A send fails only on a closed connection, which `done` reports.
  const send = (...parts: Uint8Array[]) => new Promise<void>((sent) => socket.send(Buffer.concat(parts), () => sent()))
  return {
    write: (chunk) => send(Uint8Array.of(CHANNEL.stdin), chunk),
    endInput: () => send(Uint8Array.of(CHANNEL.close, CHANNEL.stdin)),
    done,
  }
}

async function outcomeOf(socket: Socket, signal: AbortSignal): Promise<string> {
  const received: Record<number, string> = {}
  let broken = 'the connection closed before the command ended'
  const cut = () => socket.terminate()
  signal.addEventListener('abort', cut, { once: true })
  let size = 0
  socket.on('message', (data: Buffer) => {
    const [channel = 0] = data
    size += data.length
    if (size <= MAX_FILE_BYTES) received[channel] = (received[channel] ?? '') + data.subarray(1)
    else {
      broken = `the output of the command is ${overTheLimit(MAX_FILE_BYTES)}`
      cut()
    }
  })
  socket.on('error', (error) => {
    broken = errorMessage(error)
  })
  socket.on('unexpected-response', async (_request, answer: IncomingMessage) => {
    const body = await readBounded(answer, 'the response').then(String, errorMessage)
    received[CHANNEL.status] = body.startsWith('{') ? body : JSON.stringify({ message: `HTTP ${answer.statusCode}` })
    cut()
  })
  await new Promise((closed) => socket.once('close', closed))
  signal.removeEventListener('abort', cut)
  signal.throwIfAborted()
  const status = received[CHANNEL.status]
  if (!status) throw new KobeError('unreachable', broken)
  const result: { status?: string; message?: string } = JSON.parse(status)
  if (result.status === 'Success') return received[CHANNEL.stdout] ?? ''
  throw new KobeError('refused', received[CHANNEL.stderr]?.trim() || String(result.message))
}
