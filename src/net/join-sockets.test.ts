import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, onTestFinished, test } from 'vitest'
import { joinSockets } from './join-sockets.ts'

/** On a local socket, a finished write has reached the other end. */
async function socketPair(): Promise<[Socket, Socket]> {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-join-'))
  const listener = createServer().listen(join(dir, 's'))
  const far = connect(join(dir, 's'))
  const [near] = await once(listener, 'connection')
  listener.close()
  onTestFinished(() => {
    near.destroy()
    far.destroy()
    rmSync(dir, { recursive: true })
  })
  return [near, far]
}

test.each([
  ['server', 'pings'],
  ['server', 'is silent'],
  ['client', 'pings'],
  ['client', 'is silent'],
])('all that the %s sent before it closed reaches a slow reader that %s', async (side, habit) => {
  const [[from, sender], [to, reader]] = [await socketPair(), await socketPair()]
  const { signal } = new AbortController()
  // The relay is far behind already.
  const backlog = Buffer.alloc(1 << 21)
  to.write(backlog)
  const joined = side === 'server' ? joinSockets(to, from, signal) : joinSockets(from, to, signal)
  const sent = randomBytes(60_000)
  await new Promise((resolve) => sender.write(sent, resolve))
  await once(sender.destroy(), 'close')
  if (habit === 'pings') await Promise.all([once(to, 'data'), reader.write('ping')])
  const received = (await buffer(reader)).subarray(backlog.length)
  expect([received.length, received.equals(sent)]).toEqual([sent.length, true])
  await joined
})

test('all chunks that a socket has buffered when it fails are passed on', async () => {
  const [[from], [to, reader]] = [await socketPair(), await socketPair()]
  const joined = joinSockets(to, from, new AbortController().signal)
  from.pause()
  for (const chunk of ['first ', 'second']) from.push(Buffer.from(chunk))
  from.destroy(new Error('reset'))
  expect(String(await buffer(reader))).toBe('first second')
  await joined
})
