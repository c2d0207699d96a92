import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { ClientClock } from '../../test/support/fakes/client-clock.ts'
import { type ScriptedServer, sendJson, startScriptedServer } from '../../test/support/fakes/scripted-server.ts'
import { createApi } from './api.ts'
import type { KobeError } from './errors.ts'
import { followOperation } from './follow-operation.ts'

const RUNNING = { name: 'op', cluster: 'demo', phase: 'Running', ended: false, message: 'one node is worked on' }
const DONE = { ...RUNNING, phase: 'Succeeded', ended: true }
const text = (event: string, data: object): string => `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`

let server: ScriptedServer
beforeEach(async () => {
  server = await startScriptedServer(() => undefined)
})
afterEach(() => server.close())

const api = () => createApi({ endpoint: server.url, source: 'the test' }, { clock: new ClientClock() })

describe('an operation is followed', () => {
  test('through closed streams, a 503 and a reset, reporting each change once', async () => {
    const turns = [
      text('operation', RUNNING),
      503,
      text('operation', RUNNING),
      'cut',
      text('operation', RUNNING) + text('operation', DONE) + text('end', {}),
    ]
    server.answer(({ cut }, response) => {
      const turn = turns.shift()
      if (turn === 'cut') return cut()
      if (typeof turn === 'number') return sendJson(response, turn, { error: 'starting', reason: 'starting' })
      return response.writeHead(200).end(turn)
    })
    const told: string[] = []
    const ended = await followOperation(api(), 'op', {
      onOperation: ({ phase }) => told.push(phase),
      onTrouble: (error) => told.push(error === undefined ? 'back' : (error.reason ?? error.code)),
    })
    expect(ended.phase).toBe('Succeeded')
    expect(told.filter((word) => word !== 'back')).toEqual(['Running', 'starting', 'unreachable', 'Succeeded'])
    expect(told.at(-2)).toBe('Succeeded')
  })

  test('until the server no longer finds it', async () => {
    server.answer((_, response) => sendJson(response, 404, { error: 'gone', reason: 'operation_not_found' }))
    await expect(followOperation(api(), 'op')).rejects.toMatchObject({ reason: 'operation_not_found' })
    expect(server.requests).toHaveLength(1)
  })

  test('until the patience runs out, and then the last error is thrown', async () => {
    server.answer(({ cut }) => cut())
    const troubles: (KobeError | undefined)[] = []
    await expect(
      followOperation(api(), 'op', { patienceMs: 500, onTrouble: (error) => troubles.push(error) }),
    ).rejects.toMatchObject({ code: 'unreachable' })
    expect(troubles.length).toBeGreaterThan(0)
  })

  test('until the timeout, whose error has the last message', async () => {
    server.answer((_, response) => response.writeHead(200).write(text('operation', RUNNING)))
    await expect(followOperation(api(), 'op', { timeoutMs: 2_000 })).rejects.toMatchObject({
      code: 'timeout',
      why: 'one node is worked on',
    })
  })
})
