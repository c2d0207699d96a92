import { expect, test } from 'vitest'
import type { Receiver } from '../../api/v1alpha1/notifications.ts'
import { payloadsFor, subscribes } from './payloads.ts'

const BOTH = ['Blocked', 'Unblocked'] as const

test.each<[Omit<Receiver, 'name'>, readonly string[]]>([
  [{ type: 'webhook' }, []],
  [{ type: 'webhook', events: ['Alert'] }, ['Blocked']],
  [{ type: 'slack' }, BOTH],
  [{ type: 'pagerDuty' }, BOTH],
  [{ type: 'pagerDuty', events: ['Alert'] }, BOTH],
  [{ type: 'pagerDuty', events: ['Failed'] }, []],
])('about blocked work, %j is sent %j', (receiver, events) => {
  expect(BOTH.filter((event) => subscribes({ name: 'one', ...receiver }, event))).toEqual(events)
})

test('blocked work has a PagerDuty alert of its own', () => {
  const cluster = { namespace: 'kobe-system', name: 'prod', uid: 'u' }
  const sent = BOTH.flatMap((event) =>
    payloadsFor({ name: 'one', type: 'pagerDuty' }, cluster, { id: '', event, time: '', reason: '', message: '' }),
  )
  expect(sent).toMatchObject(
    ['trigger', 'resolve'].map((action) => ({ event_action: action, dedup_key: 'kobe/u/blocked' })),
  )
})
