import { EventEmitter, once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import type { Core } from '../registry/core.ts'
import { WatchHub } from '../registry/watch-hub.ts'
import { Entry } from '../store/entry.ts'
import { WatchStream } from './watch-stream.ts'

/** A connection that accepts no data until the test drains it. */
class StuckResponse extends EventEmitter {
  writableNeedDrain = true
  destroyed = false
  readonly written: string[] = []
  cork = () => undefined
  uncork = () => undefined
  write = (bytes: Buffer) => this.written.push(bytes.toString())
  end = () => this.emit('close')
  destroy = () => {
    this.destroyed = true
    this.emit('close')
  }
}

function open(response: StuckResponse | ServerResponse, withBookmarks = false) {
  const watches = new WatchHub()
  const stream = new WatchStream({
    core: { watches } as Core,
    scope: { resource: 'things', namespace: undefined, name: undefined },
    response: response as unknown as ServerResponse,
    encode: (type, view) => Buffer.from(`${type} ${view.key}${view.text.slice(2)}`),
    timeoutMs: 60_000,
    makeBookmark: withBookmarks ? () => new Entry('bookmark', 0, '{}') : undefined,
  })
  let subscribed = true
  stream.start([], () => () => {
    subscribed = false
  })
  return { stream, watches, isSubscribed: () => subscribed }
}

describe('WatchStream', () => {
  it('keeps events while the connection is full, and writes them in order when it drains', () => {
    const response = new StuckResponse()
    const { stream } = open(response)
    for (const key of ['a', 'b']) stream.push({ type: 'ADDED', view: new Entry(key, 1, '{}') })
    expect(response.written).toEqual([])
    response.writableNeedDrain = false
    response.emit('drain')
    expect(response.written).toEqual(['ADDED a', 'ADDED b'])
    stream.end()
  })

  it('drops a client that falls thousands of events behind, and forgets it', () => {
    const response = new StuckResponse()
    const { stream, watches, isSubscribed } = open(response)
    for (let n = 0; n <= 5000; n += 1) stream.push({ type: 'MODIFIED', view: new Entry('a', n, '{}') })
    expect([response.destroyed, watches.size, isSubscribed()]).toEqual([true, 0, false])
  })

  it('drops a client that reads nothing, before its events fill the memory', async () => {
    const server = createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    const client = connect((server.address() as AddressInfo).port, '127.0.0.1').pause()
    client.on('error', () => undefined)
    client.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n')
    const [, response] = (await once(server, 'request')) as [unknown, ServerResponse]
    const { stream, watches } = open(response)
    const view = new Entry('a', 1, 'x'.repeat(1_000_000))
    for (let n = 0; n < 60 && !response.destroyed; n += 1) {
      stream.push({ type: 'MODIFIED', view })
      await nextTurn()
    }
    expect([response.destroyed, watches.size]).toEqual([true, 0])
    client.destroy()
    server.close()
  })

  it('closes the connection if the client does not read the end of the stream', () => {
    vi.useFakeTimers()
    const response = new StuckResponse()
    response.end = () => true
    open(response)
    vi.advanceTimersByTime(60_000)
    expect(response.destroyed).toBe(false)
    vi.advanceTimersByTime(10_000)
    expect(response.destroyed).toBe(true)
    vi.useRealTimers()
  })

  it('sends no bookmark while events are queued, because it would mark them as seen', () => {
    const response = new StuckResponse()
    const { stream } = open(response, true)
    stream.push({ type: 'ADDED', view: new Entry('a', 1, '{}') })
    stream.bookmark()
    response.writableNeedDrain = false
    response.emit('drain')
    expect(response.written).toEqual(['ADDED a'])
    stream.bookmark()
    expect(response.written).toEqual(['ADDED a', 'BOOKMARK bookmark'])
    stream.end()
  })
})
