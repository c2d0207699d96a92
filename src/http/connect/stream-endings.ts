/** Keeps a proxied watch open while it is quiet, and ends a stream early, in a way that its client understands correctly. */
import type { IncomingMessage } from 'node:http'
import { type Duplex, pipeline, Transform } from 'node:stream'
import type { Clock } from '../../kube/clock.ts'
import type { Answer } from '../../net/relay.ts'

const NEWLINE = 0x0a
/** Load balancers close a connection that is idle for 60 s, and some after 30 s. kubectl then exits as if the watch were over. */
const KEEP_ALIVE_MS = 20_000
/** JSON may begin with a space. An empty line would fail in clients that parse each line. */
const KEEP_ALIVE = Buffer.from(' ')

/** Passes a watch on until `stop` aborts, and then ends it after a whole event, so that the client resumes it elsewhere. */
export function endableWatch(answer: IncomingMessage, stop: AbortSignal, clock: Clock): Answer {
  const { rawHeaders, headers, statusCode } = answer
  if (statusCode !== 200 || headers['content-length'] !== undefined) return { rawHeaders, body: answer }
  // Only client-go asks for other encodings, and it resumes a watch that ends within an event.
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
    // An error destroys `output`, and so reaches its reader.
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
/** client-go opens the stream for the command's result first. A control frame has the top bit set instead of an ID. */
const ERROR_STREAM = 1
const FLAG_FIN = 1

/**
 * Over SPDY, kubectl takes a connection that closes without a result for exit code 0. This follows the frames from the cluster, so
 * that it can send a failure between two of them.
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

  /** Create it in the same tick in which `server` is piped to `client`. */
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
    // One write leaves at once, whereas a second would wait, and be lost if the connection is cut right away.
    this.#client.write(Buffer.concat([bytes, failure]), (error) => {
      this.hasResult = !error
    })
  }

  /** Returns how many bytes may be passed on. */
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
