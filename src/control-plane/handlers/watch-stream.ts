/**
 * One open watch. Events are queued as references and written while the connection takes them; a client that falls
 * too far behind loses its watch, not the server its memory (it comes back with the last revision it saw).
 */

import type { Writable } from 'node:stream'
import type { Core } from '../registry/core.ts'
import type { OpenWatch } from '../registry/watch-hub.ts'
import { acceptWebSocket, isWebSocketRequest } from '../server/websocket.ts'
import type { Entry } from '../store/entry.ts'
import { startTurn } from '../turns.ts'
import { type ApiRequest, JSON_TYPE } from './api-request.ts'
import type { WatchEncoder, WatchEventType } from './watch-encoder.ts'

export interface Line {
  readonly type: WatchEventType
  readonly view: Entry
}

interface WatchStreamOptions {
  readonly core: Core
  readonly storage: string
  readonly response: WatchOutput
  readonly encode: WatchEncoder
  readonly timeoutMs: number
  /** Absent: the client did not ask for bookmarks. */
  readonly makeBookmark: (() => Entry) | undefined
}

const MAX_QUEUED = 4096
/** Of what is queued, in characters; a single event may be longer. */
const MAX_QUEUED_LENGTH = 16 * 1024 * 1024
/** Who reads nothing would keep a response from ever ending. */
const END_MS = 10_000
/** A watch that is asked to be shorter gets no last bookmark: the real server makes them this long before the end. */
const BOOKMARKED_FROM_MS = 2000

export class WatchStream implements OpenWatch {
  readonly storage: string
  readonly #options: WatchStreamOptions
  readonly #timer: NodeJS.Timeout
  #initial: Iterator<Line | undefined> | undefined
  #queue: Line[] = []
  #queuedLength = 0
  #unsubscribe: (() => void) | undefined
  #ended = false
  #corked = false
  #resumption: NodeJS.Immediate | undefined

  constructor(options: WatchStreamOptions) {
    this.#options = options
    this.storage = options.storage
    const { response } = options
    // The socket's own: that of a response is not told what is held back after it was corked.
    response.socket?.on('drain', this.#pump)
    response.on('drain', this.#pump)
    response.on('close', () => this.#release())
    this.#timer = setTimeout(() => this.end(), options.timeoutMs).unref()
  }

  /** Sends `initial` (undefined: an object that is not selected), then what `subscribe` brings. Nothing may happen between the two: both are synchronous. */
  start(initial: Iterable<Line | undefined>, subscribe: () => () => void): void {
    this.#initial = initial[Symbol.iterator]()
    this.#unsubscribe = subscribe()
    this.#options.core.watches.add(this)
    this.#pump()
  }

  push(line: Line): void {
    if (this.#ended) return
    this.#queue.push(line)
    this.#queuedLength += line.view.text.length
    if (this.#isTooFarBehind()) this.#options.response.destroy()
    else this.#pump()
  }

  #isTooFarBehind(): boolean {
    const { length } = this.#queue
    return length > MAX_QUEUED || (length > 1 && this.#queuedLength > MAX_QUEUED_LENGTH)
  }

  bookmark(): void {
    // Never overtakes an event: it queues behind them.
    const entry = this.#options.makeBookmark?.()
    if (entry !== undefined && this.#queue.length === 0) this.push({ type: 'BOOKMARK', view: entry })
  }

  /** Sends a last line that is no event, and ends. */
  fail(bytes: Buffer): void {
    if (this.#ended) return
    this.#options.response.write(bytes)
    this.#release()
    this.#uncork()
    this.#finish()
  }

  end(): void {
    if (this.#ended) return
    if (this.#options.timeoutMs > BOOKMARKED_FROM_MS) this.bookmark()
    this.#release()
    // Ended while corked, a response loses what it holds.
    this.#uncork()
    this.#finish()
  }

  #finish(): void {
    const { response } = this.#options
    const timer = setTimeout(() => response.destroy(), END_MS).unref()
    response.once('close', () => clearTimeout(timer))
    response.end()
  }

  #release(): void {
    this.#ended = true
    clearTimeout(this.#timer)
    this.#unsubscribe?.()
    this.#options.core.watches.remove(this)
    this.#options.response.socket?.off('drain', this.#pump)
    this.#queue = []
    this.#initial = undefined
  }

  readonly #pump = (): void => {
    const { response, encode } = this.#options
    if (this.#ended || this.#resumption !== undefined) return
    this.#cork()
    const isOver = startTurn()
    while (this.#canSend()) {
      const next = this.#next()
      if (next !== undefined) response.write(encode(next.type, next.view))
      if (this.#initial !== undefined && isOver()) this.#resumption = setImmediate(this.#resume)
    }
  }

  readonly #resume = (): void => {
    this.#resumption = undefined
    this.#pump()
  }

  #canSend(): boolean {
    const { response } = this.#options
    const isFull = response.writableNeedDrain || response.socket?.writableNeedDrain === true
    return !isFull && this.#resumption === undefined && (this.#initial !== undefined || this.#queue.length > 0)
  }

  #next(): Line | undefined {
    if (this.#initial !== undefined) {
      const step = this.#initial.next()
      if (step.done !== true) return step.value
      this.#initial = undefined
    }
    const next = this.#queue.shift()
    this.#queuedLength -= next?.view.text.length ?? 0
    return next
  }

  /** Events of one turn of the loop leave in one packet. */
  #cork(): void {
    if (this.#corked) return
    this.#corked = true
    this.#options.response.cork()
    process.nextTick(() => this.#uncork())
  }

  #uncork(): void {
    if (!this.#corked) return
    this.#corked = false
    this.#options.response.uncork()
  }
}

/** Where the events of a watch are written: a chunked response, or a WebSocket with one message for each event. */
export type WatchOutput = Writable & { readonly socket?: Writable | null }

/** Undefined when the client is gone, or its handshake was refused. */
export async function openWatchOutput({ http, response }: ApiRequest): Promise<WatchOutput | undefined> {
  if (http.socket.destroyed) return undefined
  if (isWebSocketRequest(http)) return await acceptWebSocket(http)
  response.writeHead(200, { 'Content-Type': JSON_TYPE, 'Cache-Control': 'no-cache, private' })
  response.flushHeaders()
  return response
}
