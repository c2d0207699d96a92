import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { endableWatch, SpdyExec } from './stream-endings.ts'

const PING = Buffer.from([0x80, 3, 0, 6, 0, 0, 0, 4, 0, 0, 0, 1])
const OUTPUT = Buffer.from([0, 0, 0, 3, 0, 0, 0, 2, 104, 105])
const FRAMES = Buffer.concat([PING, OUTPUT, OUTPUT])

test.each([
  [0, 0],
  [3, 12],
  [12, 12],
  [20, 22],
  [21, 22],
])('a failure after %i bytes is sent at the end of the frame, after %i', async (before, boundary) => {
  const [server, client] = [new PassThrough(), new PassThrough()]
  const exec = new SpdyExec(server, client)
  server.pipe(client)
  server.write(FRAMES.subarray(0, before))
  await nextTurn()
  exec.fail('cut')
  server.write(FRAMES.subarray(before))
  await nextTurn()
  const sent: Buffer = client.read(client.readableLength)
  expect(sent.subarray(0, boundary)).toEqual(FRAMES.subarray(0, boundary))
  expect(JSON.parse(String(sent.subarray(boundary + 8)))).toMatchObject({ status: 'Failure', message: 'cut' })
  expect(exec.hasResult).toBe(true)
})

test.each([
  ['application/json', '   {"name":"ab"}\n   '],
  ['application/vnd.kubernetes.protobuf;stream=watch', '{"name":"ab"}\n'],
])('a quiet watch of %s gets spaces only where its client skips them', async (type, expected) => {
  const clock = new FakeClock()
  const answer = Object.assign(new PassThrough(), { statusCode: 200, headers: { 'content-type': type } })
  const sent = text(endableWatch(answer as never, new AbortController().signal, clock).body)
  for (const part of ['', '{"name":"a', 'b"}\n']) {
    answer.write(part)
    await nextTurn()
    await clock.advance(60_000)
  }
  answer.end()
  expect(await sent).toBe(expected)
})
