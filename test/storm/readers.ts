/** Tests clients that request a lot and read nothing. Each may hold only a bounded amount of memory, and others must lose no event. */
import { once } from 'node:events'
import { connect, type TLSSocket } from 'node:tls'
import { StormClient } from './client.ts'
import { CONFIG_MAPS, configMap, times } from './heavy-objects.ts'
import type { Outcome, Surroundings } from './part.ts'
import { ServerProcess, TOKEN } from './server.ts'

const USUAL_CONNECTIONS = 10
/** 50 MB of events and a list of 20 MB: both far more than the sockets' buffers take. */
const WRITES = 500
const OBJECTS = 200
const OBJECT_BYTES = 100_000
const MAX_MIB_PER_CONNECTION = 2
const CUT_WITHIN_MS = 30_000
const WEBSOCKET = `Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${'A'.repeat(22)}==\r\n`

/** `rounds` is the number of connections of each kind: watch, WebSocket watch, list, pipelined lists. */
export async function readers({ pki, rounds = USUAL_CONNECTIONS }: Surroundings): Promise<Outcome> {
  const server = new ServerProcess()
  const url = await server.start({ pki, storage: { type: 'memory' } })
  const [writer, reader] = [new StormClient(url, pki.caCert), new StormClient(url, pki.caCert)]
  const stall = (...requests: string[]) =>
    Promise.all(requests.flatMap((request) => times(rounds, () => sendAndStall(url, pki.caCert, request))))
  try {
    await write(writer, 'POST', OBJECTS)
    const watch = `${CONFIG_MAPS}?watch=true&resourceVersion=${await write(writer, 'PUT', OBJECTS)}`
    const before = await server.liveMiB()
    const watches = await stall(get(watch), get(watch, WEBSOCKET))
    const [seen] = await Promise.all([countEvents(reader, watch), write(writer, 'PUT', WRITES)])
    const lists = await stall(get(CONFIG_MAPS), get(CONFIG_MAPS).repeat(20))
    // By the time a whole list has been read, the stalled ones have filled their buffers.
    await writer.discard('GET', CONFIG_MAPS, {})
    const connections = watches.length + lists.length
    const each = Math.max(0, (await server.liveMiB()) - before) / connections
    for (const socket of lists) socket.destroy()
    const cut = (await Promise.all(watches.map(wasCut))).filter(Boolean).length
    const resumed = await writer.require('GET', `${watch}&timeoutSeconds=1`)
    const wrong = [
      each > MAX_MIB_PER_CONNECTION && `a connection holds more than ${MAX_MIB_PER_CONNECTION} MiB`,
      cut < watches.length && `${watches.length - cut} unread watches were never cut`,
      seen < WRITES && `the watch that was read lost ${WRITES - seen} events`,
      !resumed.includes('"code":410') && 'a watch that was cut was not told to list again (410)',
      ...server.reported,
    ].filter((sentence) => sentence !== false)
    const summary = `${connections} connections that read nothing hold ${each.toFixed(2)} MiB each, ${cut} watches cut; a reading watch got ${seen} of ${WRITES} events`
    return { summary, wrong, peakMiB: server.memory().peak }
  } finally {
    await Promise.all([writer.close(), reader.close(), server.kill()])
  }
}

const get = (path: string, headers = ''): string =>
  `GET ${path} HTTP/1.1\r\nHost: storm\r\nAuthorization: Bearer ${TOKEN}\r\n${headers}\r\n`

async function sendAndStall(url: string, ca: string, request: string): Promise<TLSSocket> {
  const { hostname, port } = new URL(url)
  const socket = connect({ host: hostname, port: Number(port), ca })
  // The server is expected to cut this connection.
  socket.on('error', () => undefined).write(request)
  const head = String(await once(socket, 'data'))
  if (!/^HTTP\/1.1 (101|200)/.test(head)) throw new Error(`a reader was refused: ${head.slice(0, 300)}`)
  return socket.pause()
}

function wasCut(socket: TLSSocket): Promise<boolean> {
  return new Promise((resolve) => {
    if (socket.destroyed) resolve(true)
    socket
      .on('close', () => resolve(true))
      .setTimeout(CUT_WITHIN_MS, () => resolve(false))
      .resume()
  })
}

/** Resolves to the revision of the last write. */
async function write(client: StormClient, method: 'POST' | 'PUT', count: number): Promise<string> {
  let last = ''
  for (let index = 0; index < count; index += 1) {
    const name = `large-${index % OBJECTS}`
    const body = JSON.stringify(configMap(name, { data: { text: `${method} ${index}/${count}`.padEnd(OBJECT_BYTES) } }))
    last = await client.require(method, method === 'POST' ? CONFIG_MAPS : `${CONFIG_MAPS}/${name}`, { body })
  }
  return JSON.parse(last).metadata.resourceVersion
}

async function countEvents(client: StormClient, path: string): Promise<number> {
  let seen = 0
  for await (const line of client.watch(`${path}&timeoutSeconds=120`)) {
    if (line.startsWith('{"type":"MODIFIED"')) seen += 1
    if (seen === WRITES) break
  }
  return seen
}
