/** Keeps idle proxied watches open, and ends watches and exec sessions early in a way that their clients understand correctly. */
import type { IncomingMessage } from 'node:http'
import { type Duplex, pipeline, Transform } from 'node:stream'
import type { Clock } from '../../kube/clock.ts'
import type { Answer } from '../../net/relay.ts'

const NEWLINE = 0x0a
/**
 * The interval between keep-alive bytes on a watch. Load balancers close a connection that is idle for 60 s, and some
 * after 30 s, and kubectl then exits as if the watch were over.
 */
const KEEP_ALIVE_MS = 20_000
/** The keep-alive byte is a space, which JSON allows before the next event. An empty line would break clients that parse each line. */
const KEEP_ALIVE = Buffer.from(' ')

/** Passes a watch on until `stop` aborts, and then ends it after a whole event, so that the client resumes it elsewhere. */
export function endableWatch(answer: IncomingMessage, stop: AbortSignal, clock: Clock): Answer {
  const { rawHeaders, headers, statusCode } = answer
  if (statusCode !== 200 || headers['content-length'] !== undefined) return { rawHeaders, body: answer }
  // Event boundaries are tracked only in uncompressed JSON. Other encodings are mainly requested by client-go, which
  // resumes a watch that ends in the middle of an event.
  const hasLines = headers['content-type']?.includes('json') === true && headers['content-encoding'] === undefined
  const events = eventsUntil(answer, stop, hasLines)
  return { rawHeaders, body: hasLines ? keptAlive(events, clock) : events }
}

async function* keptAlive(chunks: AsyncIterable<Buffer>, clock: Clock): AsyncGenerator<Buffer> {
  let isBetweenEvents = true
  const output = new Transform({
    transform(chunk: Buffer, _, done) {
      isBetweenEvents = chunk.at(-1) === NEWLINE
      done(null, chunk)
    },
  })
  const tick = (): void => {
    if (isBetweenEvents && output.writable && output.readableLength === 0) output.push(KEEP_ALIVE)
    cancel = clock.setTimer(KEEP_ALIVE_MS, tick)
  }
  let cancel = clock.setTimer(KEEP_ALIVE_MS, tick)
  try {
    // The callback can ignore errors, because an error destroys `output` and so reaches its reader.
    yield* pipeline(chunks, output, () => undefined)
  } finally {
    cancel()
  }
}

async function* eventsUntil(answer: IncomingMessage, stop: AbortSignal, hasLines: boolean): AsyncGenerator<Buffer> {
  let isBetweenEvents = true
  const isOver = () => stop.aborted && isBetweenEvents
  const endIfOver = (): void => {
    if (isOver()) answer.destroy()
  }
  stop.addEventListener('abort', endIfOver)
  try {
    endIfOver()
    for await (const chunk of answer as AsyncIterable<Buffer>) {
      const wholeEvents = stop.aborted ? chunk.lastIndexOf(NEWLINE) + 1 : 0
      const passed = chunk.subarray(0, wholeEvents || chunk.length)
      isBetweenEvents = !hasLines || passed.at(-1) === NEWLINE
      yield passed
      endIfOver()
    }
  } catch (error) {
    if (!isOver()) throw error
  } finally {
    stop.removeEventListener('abort', endIfOver)
  }
}

const HEADER_BYTES = 8
/**
 * The ID of the SPDY stream that carries the command's result, which client-go opens first. A control frame never
 * matches it, because its header starts with a set bit instead of a stream ID.
 */
const ERROR_STREAM = 1
const FLAG_FIN = 1

/**
 * Tracks the SPDY frames that a cluster sends for an exec or attach session, so that a failure can be inserted between
 * two frames. Without that, kubectl exits with code 0 when the connection closes before a result has arrived.
 */
export class SpdyExec {
  readonly #server: Duplex
  readonly #client: Duplex
  readonly #header = Buffer.alloc(HEADER_BYTES)
  #headerBytes = 0
  #payloadLeft = 0
  #failure: Buffer | undefined
  /** Whether the client has been sent a result, by the cluster or by `fail`. */
  hasResult = false

  /** Call this in the same tick in which `server` is piped to `client`, so that no frame is missed. */
  constructor(server: Duplex, client: Duplex) {
    this.#server = server
    this.#client = client
    server.on('data', (chunk: Buffer) => {
      const passed = this.#follow(chunk)
      if (this.#failure !== undefined) this.#passLast(chunk.subarray(0, passed), this.#failure)
    })
  }

  /** Stops the output after the current frame, and sends the message as the command's error. */
  fail(message: string): void {
    if (this.hasResult || this.#failure !== undefined) return
    const status = Buffer.from(JSON.stringify({ metadata: {}, status: 'Failure', message }))
    const header = Buffer.alloc(HEADER_BYTES)
    header.writeUInt32BE(ERROR_STREAM)
    header.writeUInt32BE((FLAG_FIN << 24) | status.length, 4)
    this.#failure = Buffer.concat([header, status])
    this.#server.unpipe(this.#client).resume()
    this.#passLast(Buffer.alloc(0), this.#failure)
  }

  get #isBetweenFrames(): boolean {
    return this.#headerBytes === 0 && this.#payloadLeft === 0
  }

  #passLast(bytes: Buffer, failure: Buffer): void {
    if (this.hasResult || !this.#client.writable) return
    if (!this.#isBetweenFrames) {
      this.#client.write(bytes)
      return
    }
    this.#server.pause()
    // The last bytes and the failure are sent in a single write. A second write would be queued, and lost if the
    // connection is closed right away.
    this.#client.write(Buffer.concat([bytes, failure]), (error) => {
      this.hasResult = !error
    })
  }

  /**
   * Tracks the frame boundaries in a chunk, and returns how many of its bytes may be forwarded. After `fail`, that is
   * only the rest of the current frame.
   */
  #follow(chunk: Buffer): number {
    let at = 0
    while (at < chunk.length && !(this.#failure !== undefined && this.#isBetweenFrames)) {
      const payload = Math.min(this.#payloadLeft, chunk.length - at)
      this.#payloadLeft -= payload
      at += payload > 0 ? payload : this.#readHeader(chunk.subarray(at))
    }
    return at
  }

  #readHeader(bytes: Buffer): number {
    const copied = bytes.copy(this.#header, this.#headerBytes)
    this.#headerBytes = (this.#headerBytes + copied) % HEADER_BYTES
    if (this.#headerBytes > 0) return copied
    this.#payloadLeft = this.#header.readUIntBE(5, 3)
    if (this.#header.readUInt32BE() === ERROR_STREAM && this.#payloadLeft > 0) this.hasResult = true
    return copied
  }
}
