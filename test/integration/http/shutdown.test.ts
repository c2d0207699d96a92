/** A replica stops while requests to a leased cluster are open. */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { request } from 'node:https'
import type { Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import type { RunningHttp } from '../../../src/http/listen.ts'
import { type ConnectFixture, createConnectPki, type Lease, startConnect } from './connect-fixture.ts'

const POD = '/api/v1/namespaces/a/pods/b'
const LONG_MS = 600_000

let fixture: ConnectFixture
let replica: RunningHttp
let lease: Lease
beforeAll(createConnectPki)
beforeEach(async () => {
  fixture = await startConnect()
  lease = await fixture.boundLease()
  replica = await fixture.replica()
})
afterEach(() => fixture.close())

/** Returns once the client has received `first`. */
async function stream(path: string, first: string) {
  const started = Promise.withResolvers<ServerResponse>()
  fixture.guest.handler = (_request, response) => {
    response.writeHead(200, { 'content-type': 'application/json' }).write(first)
    started.resolve(response)
  }
  const answer = await fixture.send(lease, path, { via: replica })
  await once(answer.response, 'readable')
  return { text: answer.text(), guest: await started.promise }
}

/** Returns once the client has received `first`. */
async function spdyExec(first: Buffer) {
  const started = Promise.withResolvers<Socket>()
  fixture.guest.onUpgrade = (_request, socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n')
    started.resolve(socket.resume())
  }
  const headers = { authorization: `Bearer ${lease.token}`, connection: 'Upgrade', upgrade: 'SPDY/3.1' }
  const sent = request(`${replica.httpsUrl}/connect/${lease.id}${POD}/exec`, {
    ca: fixture.ownCa,
    headers,
    agent: false,
  })
  const [, socket] = (await once(sent.end(), 'upgrade')) as [unknown, Socket]
  const guest = await started.promise
  guest.write(first)
  await once(socket, 'readable')
  return { received: buffer(socket), guest }
}

/** A data frame of SPDY/3: the stream's ID, flags, a length of 24 bits, and the data. */
const frame = (id: number, data: string) => Buffer.from([0, 0, 0, id, 0, 0, 0, data.length, ...Buffer.from(data)])
const OUTPUT = frame(3, 'some output')

async function recordedCut() {
  await fixture.world.synced()
  const { body } = await fixture.world.call('GET', `/v1/leases/${lease.id}`)
  return body.conditions?.find(({ type }: { type: string }) => type === 'SessionCut')
}

it('serves an exec and a log until they end, takes no new connection, and then stops', async () => {
  const exec = await spdyExec(OUTPUT)
  const log = await stream(`${POD}/log?follow=true`, 'one\n')
  const watch = await stream('/api/v1/pods?watch=true', '{"a":1}\n')
  const closed = replica.close(LONG_MS)
  expect(await watch.text).toBe('{"a":1}\n')
  await expect(fixture.send(lease, '/api', { via: replica })).rejects.toMatchObject({ code: 'ECONNREFUSED' })
  log.guest.end('two\n')
  exec.guest.end(frame(1, 'exit 7'))
  expect(await log.text).toBe('one\ntwo\n')
  expect(await exec.received).toEqual(Buffer.concat([OUTPUT, frame(1, 'exit 7')]))
  await closed
  expect(await recordedCut()).toBeUndefined()
})

it('ends a watch after the event that it is in the middle of', async () => {
  const watch = await stream('/api/v1/pods?watch=1', '{"a":1}\n{"b"')
  const closed = replica.close(LONG_MS)
  watch.guest.write(':2}\n{"c"')
  expect(await watch.text).toBe('{"a":1}\n{"b":2}\n')
  await closed
})

it('still cuts the sessions of a lease that ends meanwhile', async () => {
  const exec = await spdyExec(OUTPUT)
  const closed = replica.close(LONG_MS)
  await fixture.world.call('DELETE', `/v1/leases/${lease.id}`)
  expect(String(await exec.received)).toContain('"status":"Failure","message":"the lease has ended"')
  await closed
})

it('fails the sessions that outlast the timeout, and records that on the lease', async () => {
  const exec = await spdyExec(OUTPUT)
  const log = await stream(`${POD}/log?follow=true`, 'one\n')
  await Promise.all([replica.close(), expect(log.text).rejects.toMatchObject({ code: 'ECONNRESET' })])
  const last = (await exec.received).subarray(OUTPUT.length)
  expect([last.readUInt32BE(), last[4], last.readUIntBE(5, 3)]).toEqual([1, 1, last.length - 8])
  expect(JSON.parse(String(last.subarray(8)))).toMatchObject({
    status: 'Failure',
    message: expect.stringContaining('cut an open exec'),
  })
  expect(await recordedCut()).toMatchObject({
    reason: 'ReplicaStopped',
    message: expect.stringContaining('open log session'),
  })
})

it('records that an exit code is lost if the cluster stalls within a frame', async () => {
  const exec = await spdyExec(OUTPUT.subarray(0, 10))
  await replica.close()
  expect(await exec.received).toEqual(OUTPUT.subarray(0, 10))
  expect(await recordedCut()).toMatchObject({ reason: 'ExitCodeLost' })
})
