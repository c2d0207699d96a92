/** Sends server-sent event streams, with keep-alive comments and backpressure. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { RouteDeps } from './route-deps.ts'

/** The interval between keep-alive comments, which stop proxies and clients from taking a silent stream for a dead connection. */
const PING_MS = 15_000
/** How long a client may leave its stream unread, with the send buffer full, before it is disconnected. */
const STALLED_MS = 15_000

export interface Follower {
  /** Waits for a change since the last call and resolves to true, or resolves to false when the stream is over. */
  next(): Promise<boolean>
  /** Makes `next` resolve without a change. */
  wake(): void
  stop(): void
}

interface StreamedEvents {
  /** Subscribes to changes of the object. Returns the unsubscribe function. */
  onChange(listener: () => void): () => void
  /** Yields the events to send, awaiting changes from the follower. The stream ends when it returns. */
  events(follower: Follower): AsyncGenerator<string>
}

/** Formats one event. A reconnecting client sends `id` as `Last-Event-ID`. */
export function eventText(event: string, data: unknown, id?: string): string {
  return `${id === undefined ? '' : `id: ${id}\n`}event: ${event}\ndata: ${JSON.stringify(data)}\n\n`
}

/** Takes the response over from Fastify and writes the events to it. Resolves when the stream ends. */
export async function streamEvents(
  services: RouteDeps,
  request: FastifyRequest,
  reply: FastifyReply,
  { onChange, events }: StreamedEvents,
): Promise<void> {
  reply.hijack()
  const { raw } = reply
  raw.writeHead(200, {
    'content-type': 'text/event-stream',
    'cache-control': 'no-store',
    // This header stops nginx from holding events back until its buffer is full.
    'x-accel-buffering': 'no',
    'x-request-id': request.id,
  })
  raw.flushHeaders()
  const follower = follow(onChange)
  raw.once('close', follower.stop)
  // The client may have disconnected before the `close` listener was added.
  if (raw.destroyed) follower.stop()
  services.closing.addEventListener('abort', follower.stop, { once: true })
  const cancelPing = ping(services, () => {
    raw.write(': ping\n\n')
    // Waking the follower makes `events` authenticate the caller again, so that an idle stream also ends once its credential is revoked.
    follower.wake()
  })
  try {
    for await (const event of events(follower)) {
      if (!raw.write(event)) await drained(services, raw)
    }
  } catch (error) {
    // The headers are already sent, so just end the stream and log the cause.
    services.deps.log.warn({ requestId: request.id, err: error }, 'event stream failed')
  } finally {
    cancelPing()
    follower.stop()
    services.closing.removeEventListener('abort', follower.stop)
    raw.end()
  }
}

/** Authenticates a stream's caller again, because the AccessPolicies may have changed. Returns undefined if access was revoked. */
export async function stillAllowed({ sessions }: RouteDeps, request: FastifyRequest) {
  return (await sessions.find(request))?.principal
}

/** Returns a `Follower` for a source of changes. All changes that arrive between two calls of `next` count as one. */
function follow(onChange: StreamedEvents['onChange']): Follower {
  let changed = false
  let stopped = false
  let wake = (): void => undefined
  const onChanged = (): void => {
    changed = true
    wake()
  }
  const unsubscribe = onChange(onChanged)
  return {
    wake: onChanged,
    async next() {
      if (!(changed || stopped)) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
      changed = false
      return !stopped
    },
    stop() {
      stopped = true
      unsubscribe()
      wake()
    },
  }
}

function ping({ deps }: RouteDeps, send: () => void): () => void {
  let cancel = deps.clock.setTimer(PING_MS, tick)
  function tick(): void {
    send()
    cancel = deps.clock.setTimer(PING_MS, tick)
  }
  return () => cancel()
}

/** Waits until a slow client has read the buffered data, so that events do not pile up in memory. Disconnects it after `STALLED_MS`. */
function drained({ deps }: RouteDeps, raw: FastifyReply['raw']): Promise<void> {
  return new Promise((resolve) => {
    const cancelTimer = deps.clock.setTimer(STALLED_MS, () => raw.destroy())
    const finish = (): void => {
      cancelTimer()
      raw.off('drain', finish).off('close', finish)
      resolve()
    }
    raw.on('drain', finish).on('close', finish)
    if (raw.destroyed) finish()
  })
}
