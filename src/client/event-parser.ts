/** Parses a stream of server-sent events chunk by chunk (WHATWG HTML, section 9.2.6). */
import { createParser } from 'eventsource-parser'

export interface ServerEvent {
  /** The name of the event, or `message` if the server gave it none. */
  readonly event: string
  readonly data: string
  /** The ID of this event, or else the last ID that the server sent. */
  readonly id: string | undefined
}

export interface EventParser {
  /**
   * Parses the next chunk and returns the events that it completes.
   * @throws Error if an event is too large.
   */
  push(text: string): readonly ServerEvent[]
}

/** The size limit of an event. It is far larger than any event that Kobe sends. */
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
