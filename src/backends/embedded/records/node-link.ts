/**
 * Defines the protocol of the link between Kobe and a node's container. The link is HTTP/2 over the stdin and stdout of
 * the engine's client. One POST carries a `NodeStart` and is answered when the node is Ready. Each CONNECT request is a
 * connection to the API server.
 */
import type { Http2Session, Http2Stream, SessionOptions } from 'node:http2'
import { Duplex, type Readable, type Writable } from 'node:stream'
import type { Pki } from '../../../pki/index.ts'
import type { MemberRecord } from './member-record.ts'

export interface NodeStart {
  readonly record: MemberRecord
  readonly pki: Pki
  /** The registry settings and CA certificates, keyed by their path in the container. */
  readonly files: Readonly<Record<string, string>>
  /** Whether the node exits when it has heard nothing from Kobe for `MAX_SILENCE_SECONDS`. */
  readonly isAttached: boolean
  readonly hasMysqlProfile: boolean
}

export const LINK_OPTIONS: SessionOptions = { settings: { initialWindowSize: 1 << 20 }, maxSessionMemory: 1024 }

/** Joins the two pipes of the link into one stream. */
export function duplexOf(readable: Readable, writable: Writable): Duplex {
  // Node.js accepts a pair of its own streams, but its types list only a pair of web streams.
  return Duplex.from({ readable, writable } as never)
}

/**
 * The header in which the node names the step that its start is waiting for. It is sent in informational responses
 * until the start request is answered.
 */
export const AWAITED_HEADER = 'kobe-awaited'
/** The prefix of the lines in which the link process announces the steps of a start. Its last line is the port instead. */
export const WAITING_FOR = 'waiting for '

/**
 * Returns the polling interval during a start: 1 percent of the time so far, but at least `shortestMs`. On a slow
 * machine, frequent checks would take CPU time from the start itself.
 */
export const startPollMs = (shortestMs: number, elapsedMs: number): number => Math.max(shortestMs, elapsedMs / 100)

export const MAX_SILENCE_SECONDS = 60
const BEAT_SECONDS = 5

/** Enlarges the session's flow-control window, so that one stream with a slow reader cannot block all others. */
export const widenWindow = (session: Http2Session): void => session.setLocalWindowSize(1 << 30)

/**
 * Calls `onSilence` if nothing arrives for `MAX_SILENCE_SECONDS`, and returns a function that stops watching. It counts
 * timer ticks instead of reading a clock, so that the time in which the machine was suspended counts as only one tick.
 */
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

/**
 * Pipes a socket and an HTTP/2 stream into each other. Each direction can end separately. A failure of either side, as
 * when a client drops a watch, closes both.
 */
export function joinStreams(socket: Duplex, stream: Http2Stream): void {
  const close = (): void => {
    socket.destroy()
    // The stream is destroyed with an error, because the other end would otherwise see only the normal end of one direction.
    stream.destroy(new Error('the connection was reset'))
  }
  socket.on('error', close).pipe(stream).on('error', close).on('aborted', close).pipe(socket)
}
