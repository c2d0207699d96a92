/**
 * What both ends of the link to a node agree on. The link is HTTP/2 on the standard streams of the engine's client. One POST brings a
 * `NodeStart`, and is answered when the node is Ready. Each CONNECT is a connection to the API server.
 */
import type { Http2Session, Http2Stream, SessionOptions } from 'node:http2'
import type { Duplex, Readable } from 'node:stream'
import type { Pki } from '../../../pki/index.ts'
import type { MemberRecord } from './member-record.ts'

export interface NodeStart {
  readonly record: MemberRecord
  readonly pki: Pki
  /** Settings and CAs for registries, by their path in the container. */
  readonly files: Readonly<Record<string, string>>
  /** The node ends when the link falls silent. */
  readonly isAttached: boolean
  readonly hasMysqlProfile: boolean
}

export const LINK_OPTIONS: SessionOptions = { settings: { initialWindowSize: 1 << 20 }, maxSessionMemory: 1024 }

/** Until the node answers the start request, informational responses name in this header what it waits for. */
export const AWAITED_HEADER = 'kobe-awaited'
/** The link announces each such step in a line that begins like this, and then its port. */
export const WAITING_FOR = 'waiting for '

/** On a slow machine, frequent checks take the processor from the start itself. Rarer ones delay each step by 1% of the time so far. */
export const startPollMs = (shortestMs: number, elapsedMs: number): number => Math.max(shortestMs, elapsedMs / 100)

export const MAX_SILENCE_SECONDS = 60
const BEAT_SECONDS = 5

/** A stream whose reader is slow must not use up the window of all others. */
export const widenWindow = (session: Http2Session): void => session.setLocalWindowSize(1 << 30)

/** Counts beats instead of reading a clock, so that a sleep of the machine is one beat. Returns the function that stops it. */
export function watchSilence(session: Http2Session, incoming: Readable, onSilence: () => void): () => void {
  let missed = 0
  incoming.on('data', () => {
    missed = 0
  })
  const timer = setInterval(() => {
    missed += 1
    if (missed * BEAT_SECONDS > MAX_SILENCE_SECONDS) onSilence()
    else if (missed === 1 && !session.destroyed) session.ping(() => undefined)
  }, BEAT_SECONDS * 1000)
  return () => clearInterval(timer)
}

/** Passes on the end of each direction by itself. A failure of either side, as when a client leaves a watch, closes both. */
export function joinStreams(socket: Duplex, stream: Http2Stream): void {
  const close = (): void => {
    socket.destroy()
    // Without an error, the other end would take this for the end of one direction.
    stream.destroy(new Error('the connection was reset'))
  }
  socket.on('error', close).pipe(stream).on('error', close).on('aborted', close).pipe(socket)
}
