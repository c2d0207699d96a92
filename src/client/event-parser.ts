/** Incremental parser for server-sent events (WHATWG HTML, section 9.2.6). */
import { createParser } from 'eventsource-parser'

export interface ServerEvent {
  /** `message` when the server gives it no name. */
  readonly event: string
  readonly data: string
  /** The id of this event, or of the last one before it that had one. */
  readonly id: string | undefined
}

export interface EventParser {
  /** Feeds a chunk and returns the events it completes. @throws Error if an event is too large */
  push(text: string): readonly ServerEvent[]
}

/** Far larger than any event Kobe sends. */
const MAX_EVENT_CHARS = 16 * 1024 * 1024

export function createEventParser(): EventParser {
  let complete: ServerEvent[] = []
  let lastId: string | undefined
  let isTooLarge = false
  const parser = createParser({
    maxBufferSize: MAX_EVENT_CHARS,
    onId: (id) => {
      lastId = id
    },
    onEvent: ({ event = 'message', data }) => complete.push({ event, data, id: lastId }),
    onError: ({ type }) => {
      isTooLarge ||= type === 'max-buffer-size-exceeded'
    },
  })
  return {
    push(text) {
      complete = []
      parser.feed(text)
      if (isTooLarge) throw new Error('the event is too large')
      return complete
    },
  }
}
