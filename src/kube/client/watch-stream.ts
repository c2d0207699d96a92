/** Parses the body of a watch response, which has one JSON event on each line and arrives in chunks of any size. */
import type { IncomingMessage } from 'node:http'
import type { KubeObject } from '../../api/resource.ts'
import { KubeError } from '../errors.ts'
import type { WatchEvent } from './client.ts'
import { parseSlim } from './parse-slim.ts'
import { errorOfWatchEvent, unreachable } from './response-error.ts'

/**
 * The maximum length of one watch event. It is far above the 1.5 MiB that etcd accepts by default, so a longer line
 * most likely means that the response is not a watch.
 */
const MAX_LINE_BYTES = 32 * 1024 * 1024
const NEWLINE = 0x0a

/** Splits bytes into lines before decoding, so that multi-byte characters survive chunk boundaries. */
export function createLineSplitter(longestLine: number = MAX_LINE_BYTES): {
  push(chunk: Buffer): string[]
  /** Returns the text that has arrived after the last newline. */
  rest(): string
} {
  let held: Buffer[] = []
  let heldBytes = 0
  const take = (tail: Buffer): string => {
    const line = held.length === 0 ? tail : Buffer.concat([...held, tail])
    held = []
    heldBytes = 0
    return line.toString('utf8')
  }
  return {
    push(chunk) {
      const lines: string[] = []
      let start = 0
      for (let end = chunk.indexOf(NEWLINE); end !== -1; end = chunk.indexOf(NEWLINE, start)) {
        lines.push(take(chunk.subarray(start, end)))
        start = end + 1
      }
      if (start < chunk.length) {
        held.push(chunk.subarray(start))
        heldBytes += chunk.length - start
        if (heldBytes > longestLine) throw new RangeError(`a line of more than ${longestLine} bytes`)
      }
      return lines
    },
    rest: () => take(Buffer.alloc(0)),
  }
}

interface RawEvent {
  type?: unknown
  object?: KubeObject
}

/**
 * Parses one line of a watch.
 * @throws KubeError if the line is an `ERROR` event, or is not an event at all.
 */
function parseEvent<T extends KubeObject>(line: string, request: string, slim: boolean): WatchEvent<T> {
  let event: RawEvent
  try {
    event = slim ? parseSlim<RawEvent>(line, ({ object }) => object) : JSON.parse(line)
  } catch (cause) {
    throw unreachable(request, new Error('the stream was cut in the middle of an event', { cause }))
  }
  const { type, object } = event
  if (type === 'ERROR') throw errorOfWatchEvent(request, object)
  if (typeof object !== 'object' || object === null || typeof object.metadata !== 'object') {
    throw new KubeError('ServerError', `${request}: an event of type ${JSON.stringify(type)} without an object`)
  }
  if (type === 'BOOKMARK') return { type, object }
  if (type === 'ADDED' || type === 'MODIFIED' || type === 'DELETED') return { type, object: object as T }
  throw new KubeError('ServerError', `${request}: an event of the unknown type ${JSON.stringify(type)}`)
}

/**
 * Yields the events of one watch, until the server ends it or `signal` aborts.
 * @throws KubeError if the connection breaks (`Unreachable`), or if an event is malformed or has the type `ERROR`.
 */
export async function* readWatch<T extends KubeObject>(
  response: IncomingMessage,
  request: string,
  signal: AbortSignal | undefined,
  slim = false,
): AsyncGenerator<WatchEvent<T>, void, undefined> {
  const splitter = createLineSplitter()
  // This generator is synchronous for speed. Each async generator that an event passes through costs several turns of the microtask queue.
  function* eventsIn(lines: readonly string[]): Generator<WatchEvent<T>> {
    for (const line of lines) if (!signal?.aborted && line.trim() !== '') yield parseEvent<T>(line, request, slim)
  }
  try {
    for await (const chunk of response) for (const event of eventsIn(splitter.push(chunk as Buffer))) yield event
    yield* eventsIn([splitter.rest()])
  } catch (error) {
    if (!signal?.aborted) throw error instanceof KubeError ? error : unreachable(request, error)
  } finally {
    response.destroy()
  }
}
