/**
 * Sends the events of an open watch. Events are queued by reference and written as the connection accepts them. A
 * client that falls too far behind is disconnected to bound memory, and resumes from the last revision that it saw.
 */

import type { Writable } from 'node:stream'
import type { WatchScope } from '../../../base/object-view.ts'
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

/**
 * A lazy sequence of watch events. An undefined item is an event that the client's selector does not match. If an item
 * is a promise, which must not reject, the stream waits for it before it takes the next item.
 */
export type Lines = Iterable<Line | Promise<void> | undefined>

interface WatchStreamOptions {
  readonly core: Core
  readonly scope: WatchScope
  readonly response: WatchOutput
  readonly encode: WatchEncoder
  readonly timeoutMs: number
  /** Creates the object of a BOOKMARK event. It is undefined if the client did not request bookmarks. */
  readonly makeBookmark: (() => Entry) | undefined
}

const MAX_QUEUED = 4096
/** The maximum total length of the queued events, in characters. A single event may be longer. */
const MAX_QUEUED_LENGTH = 16 * 1024 * 1024
/** The timeout for ending a response, which a client that stops reading would otherwise block forever. */
const END_MS = 10_000
/**
 * A watch gets a final bookmark only if its timeout is longer than this, because kube-apiserver sends that bookmark
 * this long before the timeout.
 */
const BOOKMARKED_FROM_MS = 2000

export class WatchStream implements OpenWatch {
  readonly scope: WatchScope
  readonly #options: WatchStreamOptions
  readonly #timer: NodeJS.Timeout
  /** The lazy sequence of events that is being sent. It is finished before anything in the queue. */
  #current: Iterator<Line | Promise<void> | undefined> | undefined
  #queue: Array<Line | Lines> = []
  #waiting = false
  #queuedLength = 0
  #unsubscribe: (() => void) | undefined
  #ended = false
  #corked = false
  #resumption: NodeJS.Immediate | undefined

  constructor(options: WatchStreamOptions) {
    this.#options = options
    this.scope = options.scope
    const { response } = options
    // Also listen on the socket: the response's own `drain` misses data that was buffered while it was corked.
    response.socket?.on('drain', this.#pump)
    response.on('drain', this.#pump)
    response.on('close', () => this.#release())
    this.#timer = setTimeout(() => this.end(), options.timeoutMs).unref()
  }

  /**
   * Sends `initial`, and then the events from `subscribe`. Both are set up synchronously, so
   * no event is missed in between.
   */
  start(initial: Lines, subscribe: () => () => void): void {
    this.#current = initial[Symbol.iterator]()
    this.#unsubscribe = subscribe()
    this.#options.core.watches.add(this)
    this.#pump()
  }

  push(line: Line | Lines): void {
    if (this.#ended) return
    this.#queue.push(line)
    this.#queuedLength += 'view' in line ? line.view.text.length : 0
    if (this.#isTooFarBehind()) this.#options.response.destroy()
    else this.#pump()
  }

  #isTooFarBehind(): boolean {
    const { length } = this.#queue
    return length > MAX_QUEUED || (length > 1 && this.#queuedLength > MAX_QUEUED_LENGTH)
  }

  bookmark(): void {
    // A bookmark must not overtake an event, so it is dropped while events are queued.
    const entry = this.#options.makeBookmark?.()
    if (entry !== undefined && this.#queue.length === 0) this.push({ type: 'BOOKMARK', view: entry })
  }

  /** Sends a final error line and ends the stream. */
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
    // A response that is ended while corked loses its buffered data.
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
    this.#current = undefined
  }

  readonly #pump = (): void => {
    const { response, encode } = this.#options
    if (this.#ended || this.#resumption !== undefined) return
    this.#cork()
    const isOver = startTurn()
    while (this.#canSend()) {
      const next = this.#next()
      if (next !== undefined) response.write(encode(next.type, next.view))
      if (this.#current !== undefined && isOver()) this.#resumption = setImmediate(this.#resume)
    }
  }

  readonly #resume = (): void => {
    this.#resumption = undefined
    this.#pump()
  }

  #canSend(): boolean {
    const { response } = this.#options
    const isFull = response.writableNeedDrain || response.socket?.writableNeedDrain === true
    return (
      !isFull &&
      !this.#waiting &&
      this.#resumption === undefined &&
      (this.#current !== undefined || this.#queue.length > 0)
    )
  }

  #next(): Line | undefined {
    if (this.#current !== undefined) {
      const step = this.#current.next()
      if (step.done !== true) return step.value instanceof Promise ? this.#waitFor(step.value) : step.value
      this.#current = undefined
    }
    const next = this.#queue.shift()
    if (next === undefined || 'view' in next) {
      this.#queuedLength -= next?.view.text.length ?? 0
      return next
    }
    this.#current = next[Symbol.iterator]()
    return undefined
  }

  #waitFor(promise: Promise<void>): undefined {
    this.#waiting = true
    const resume = (): void => {
      this.#waiting = false
      this.#pump()
    }
    promise.then(resume, resume)
  }

  /** Buffers writes until the next tick, so that events that are produced together are sent in one packet. */
  #cork(): void {
    if (this.#corked) return
    this.#corked = true
    this.#options.response.cork()
    process.nextTick(() => this.#uncork())
  }

  #uncork(): void {
    if (!this.#corked) return
    this.#corked = false
    const { response } = this.#options
    const { socket } = response
    // The socket is corked too, because the response uncorks it before writing, which would send the chunk's length in
    // a packet of its own.
    socket?.cork()
    response.uncork()
    socket?.uncork()
  }
}

/** Where the events of a watch are written: a chunked response, or a WebSocket with one message for each event. */
export type WatchOutput = Writable & { readonly socket?: Writable | null }

/**
 * Starts the response of a watch and returns the stream for its events. Returns undefined if the client has
 * disconnected or its WebSocket handshake was refused.
 */
export async function openWatchOutput({ http, response }: ApiRequest): Promise<WatchOutput | undefined> {
  if (http.socket.destroyed) return undefined
  if (isWebSocketRequest(http)) return await acceptWebSocket(http)
  response.writeHead(200, { 'Content-Type': JSON_TYPE, 'Cache-Control': 'no-cache, private' })
  response.flushHeaders()
  return response
}
