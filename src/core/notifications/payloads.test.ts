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

test('the remedy of a failure reaches a person, however long the message is', () => {
  const remedy = 'fix the cause, then run `kobe node rollout prod --resume`'
  const operation = { name: 'op', uid: 'o', type: 'Rollout' }
  const message = `NodeTimeout: worker-1 ${'x'.repeat(980)}`
  const failure = { id: '', event: 'Failed', time: '', operation, reason: 'NodeTimeout', message, remedy } as const
  const sentTo = (type: Receiver['type']) =>
    payloadsFor({ name: 'one', type }, { namespace: 'n', name: 'prod', uid: 'u' }, failure)
  const text = expect.stringMatching(/failed: worker-1 x+\. Next: fix the cause, .* --resume`$/)
  expect(sentTo('webhook')).toMatchObject([{ message, remedy }])
  expect(sentTo('slack')).toMatchObject([{ text }])
  expect(sentTo('pagerDuty')).toMatchObject([{ payload: { summary: text } }])
  expect(sentTo('pagerDuty')).toMatchObject([{ payload: { summary: expect.stringMatching(/^.{1024}$/) } }])
})

test("a user's text neither mentions anybody nor hides a link, in Slack or in Mattermost", () => {
  const message = '@channel _@all <!here> [docs](https://example.com) root@node'
  const frozen = { id: '', event: 'Frozen', time: '', reason: 'Frozen', message } as const
  expect(payloadsFor({ name: 'one', type: 'slack' }, { namespace: 'n', name: 'prod', uid: 'u' }, frozen)).toMatchObject(
    [
      {
        text: expect.stringContaining(
          '@\u200bchannel _@\u200ball &lt;!here&gt; [docs]\u200b(https://example.com) root@node',
        ),
      },
    ],
  )
})
