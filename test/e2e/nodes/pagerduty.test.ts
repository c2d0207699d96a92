/** PagerDuty's alerts after a run of events. The server stands in for the de-duplication of its Events API v2. */
import { expect, test } from 'vitest'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import type { NotificationEvent, Receiver } from '../../../src/api/v1alpha1/notifications.ts'
import { readEndpoint, sendNotification } from '../../../src/controllers/notifications/send.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { createHttpWorld } from '../../support/harness/http-world.ts'

test('a failure opens an alert of its own beside an informational one, and a success resolves both', async () => {
  const open = new Map<string, string>()
  await using server = await startScriptedServer(({ body }, response) => {
    const { event_action: action, dedup_key: key, payload } = JSON.parse(body)
    if (action === 'resolve') open.delete(key)
    // A trigger for an open alert only adds to its log.
    else if (!open.has(key)) open.set(key, payload.severity)
    return response.writeHead(202).end()
  })
  await using world = await createHttpWorld()
  const cluster = { namespace: 'kobe-system', name: 'prod', uid: 'c1' }
  const metadata = { namespace: cluster.namespace, name: 'pager' }
  await world.kube.create(SECRETS, { metadata, data: { key: btoa('r'.repeat(32)) } })
  const receiver: Receiver = {
    name: 'on-call',
    type: 'pagerDuty',
    url: server.url,
    routingKeySecretRef: { name: 'pager', key: 'key' },
    events: ['Started', 'Failed'],
  }
  const send = async (event: NotificationEvent) => {
    const operation = { name: 'prod-1', uid: 'o1', type: 'Rollout' as const }
    const notification = { id: event, event, time: '2026-03-02T09:41:07Z', operation, reason: event, message: event }
    const deps = {
      endpointOf: () => readEndpoint(world.kube, cluster, receiver),
      clock: systemClock,
      proxyFor: () => undefined,
    }
    const result = await sendNotification(deps, cluster, { receiver, notification }, new AbortController().signal)
    expect(result).toEqual({ state: 'sent' })
  }
  await send('Started')
  await send('Failed')
  expect([...open.values()]).toEqual(['info', 'error'])
  await send('Succeeded')
  expect(open.size).toBe(0)
})
