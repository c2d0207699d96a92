/** Several writers at once, each with a connection of its own. */
import { StormClient } from './client.ts'
import { Writer, type WriterOptions } from './writer.ts'

const WRITERS = 6
/** A time limit, so that the load also ends on a busy machine. */
const MAX_MS = 3000

export interface LoadOptions extends Pick<WriterOptions, 'ledger' | 'random' | 'onWrong'> {
  readonly name: string
  readonly url: string
  readonly ca: string
  /** The number of acknowledged writes to wait for. */
  readonly enough: number
}

export interface Load {
  /** Resolves after enough writes. The writers continue. */
  readonly enough: Promise<void>
  readonly acknowledged: () => number
  /** Resolves when no write is under way any more. */
  stop(): Promise<void>
  /** Resolves when the server is gone, or after `stop`. */
  readonly ended: Promise<void>
}

export function startLoad({ name, url, ca, enough, ...options }: LoadOptions): Load {
  const reached = Promise.withResolvers<void>()
  const timer = setTimeout(reached.resolve, MAX_MS)
  let acknowledged = 0
  const onAcknowledged = (): void => {
    acknowledged += 1
    if (acknowledged === enough) reached.resolve()
  }
  const clients = Array.from({ length: WRITERS }, () => new StormClient(url, ca))
  const writers = clients.map(
    (client, index) => new Writer({ ...options, client, onAcknowledged, name: `${name}.${index + 1}` }),
  )
  const ended = Promise.all(writers.map((writer) => writer.run())).then(async () => {
    clearTimeout(timer)
    reached.resolve()
    await Promise.all(clients.map((client) => client.close()))
  })
  return {
    enough: reached.promise,
    acknowledged: () => acknowledged,
    stop() {
      for (const writer of writers) writer.stop()
      return ended
    },
    ended,
  }
}
