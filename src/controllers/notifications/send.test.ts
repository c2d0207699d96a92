import { expect, test } from 'vitest'
import { FakeClock } from '../../../test/support/fakes/fake-clock.ts'
import { startScriptedServer } from '../../../test/support/fakes/scripted-server.ts'
import type { OutsideResponse } from '../../net/request.ts'
import { sendNotification } from './send.ts'

test.each([
  ['webhook', 'rejected', 'the receiver answered HTTP 400'],
  ['pagerDuty', 'failed', 'the receiver answered HTTP 400, so check its integration key'],
] as const)('a 400 of a receiver of type %s counts as %s', async (type, state, error) => {
  const endpoint = { url: new URL('http://127.0.0.1/'), routingKey: undefined, signingKeys: undefined, ca: undefined }
  const deps = {
    clock: new FakeClock(),
    endpointOf: async () => endpoint,
    proxyFor: () => undefined,
    request: async () => ({ status: 400, headers: {} }) as OutsideResponse,
  }
  const notification = { id: '1', event: 'Failed', time: '', reason: 'Failed', message: 'it has failed' } as const
  const send = { receiver: { name: 'one', type }, notification }
  const cluster = { namespace: 'default', name: 'prod', uid: 'uid' }
  expect(await sendNotification(deps, cluster, send, new AbortController().signal)).toMatchObject({ state, error })
})

test.each([
  ['a heartbeat', true, 'sent', ['POST', 'GET']],
  ['a webhook', false, 'failed', ['POST']],
])('%s whose address takes only GET', async (_what, isHeartbeat, state, methods) => {
  await using server = await startScriptedServer(({ method }, response) =>
    response.writeHead(method === 'GET' ? 200 : 404).end(),
  )
  const endpoint = {
    url: new URL(server.url),
    routingKey: undefined,
    signingKeys: undefined,
    ca: undefined,
    isHeartbeat,
  }
  const deps = { clock: new FakeClock(), endpointOf: async () => endpoint, proxyFor: () => undefined }
  const notification = { id: '1', event: 'Succeeded', time: '', reason: 'Succeeded', message: '' } as const
  const send = { receiver: { name: 'one', type: 'webhook' }, notification } as const
  const cluster = { namespace: 'default', name: 'prod', uid: 'uid' }
  expect(await sendNotification(deps, cluster, send, new AbortController().signal)).toMatchObject({ state })
  expect(server.requests.map(({ method }) => method)).toEqual(methods)
})
