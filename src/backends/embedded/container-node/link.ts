/** Serves the container's end of the link, an HTTP/2 connection to Kobe over stdin and stdout. The node exits when the link closes. */

import { performServerHandshake, type ServerHttp2Stream } from 'node:http2'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { NODE_CONTAINER } from '../records/member-record.ts'
import type { NodeStart } from '../records/node-link.ts'
import {
  AWAITED_HEADER,
  duplexOf,
  joinStreams,
  LINK_OPTIONS,
  MAX_SILENCE_SECONDS,
  watchSilence,
  widenWindow,
} from '../records/node-link.ts'
import { fail } from './log.ts'

let startRequest: ServerHttp2Stream | undefined

/** Tells Kobe which step the node's start is waiting for, so that Kobe can show where a slow start is stuck. */
export function reportAwaited(what: string): void {
  if (startRequest?.closed === false) startRequest.additionalHeaders({ ':status': 102, [AWAITED_HEADER]: what })
}

/** Answers Kobe's start request and relays its connections to the API server. `start` must resolve when the node is Ready. */
export function serveLink(start: (settings: NodeStart) => Promise<void>): void {
  const { stdin, stdout } = process
  const session = performServerHandshake(duplexOf(stdin, stdout), LINK_OPTIONS)
  widenWindow(session)
  stdin.prependListener('end', () => process.exit(0))
  session.on('close', () => process.exit(0))
  const stopWatching = watchSilence(session, stdin, () => fail(`Kobe has been silent for ${MAX_SILENCE_SECONDS} s`))

  async function answerStart(stream: ServerHttp2Stream): Promise<void> {
    const settings: NodeStart = JSON.parse(await text(stream.iterator({ destroyOnReturn: false })))
    // A detached member, such as one of `kobe up`, must survive a network outage, so it does not exit when Kobe is silent.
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
