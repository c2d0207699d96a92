/** The container's end of the link to Kobe. The node ends when the link does. */

import { performServerHandshake, type ServerHttp2Stream } from 'node:http2'
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { NODE_CONTAINER } from '../records/member-record.ts'
import type { NodeStart } from '../records/node-link.ts'
import {
  AWAITED_HEADER,
  joinStreams,
  LINK_OPTIONS,
  MAX_SILENCE_SECONDS,
  watchSilence,
  widenWindow,
} from '../records/node-link.ts'
import { fail } from './log.ts'

let startRequest: ServerHttp2Stream | undefined

/** Tells Kobe what the start waits for, so that it can say where a slow or stuck start is. */
export function reportAwaited(what: string): void {
  if (startRequest?.closed === false) startRequest.additionalHeaders({ ':status': 102, [AWAITED_HEADER]: what })
}

/** `start` resolves when the node is Ready. */
export function serveLink(start: (settings: NodeStart) => Promise<void>): void {
  const { stdin, stdout } = process
  const session = performServerHandshake(Duplex.from({ readable: stdin, writable: stdout }), LINK_OPTIONS)
  widenWindow(session)
  stdin.prependListener('end', () => process.exit(0))
  session.on('close', () => process.exit(0))
  const stopWatching = watchSilence(session, stdin, () => fail(`Kobe has been silent for ${MAX_SILENCE_SECONDS} s`))

  async function answerStart(stream: ServerHttp2Stream): Promise<void> {
    const settings: NodeStart = JSON.parse(await text(stream.iterator({ destroyOnReturn: false })))
    // A member of `kobe up` outlasts an outage of the network.
    if (!settings.isAttached) stopWatching()
    startRequest = stream
    await start(settings)
    startRequest = undefined
    stream.respond({}, { endStream: true })
  }

  session.on('stream', (stream, headers) => {
    if (headers[':method'] !== 'CONNECT') {
      answerStart(stream).catch(fail)
      return
    }
    joinStreams(
      connect({ host: '127.0.0.1', port: NODE_CONTAINER.apiPort, noDelay: true, allowHalfOpen: true }),
      stream,
    )
    if (!stream.closed) stream.respond()
  })
}
