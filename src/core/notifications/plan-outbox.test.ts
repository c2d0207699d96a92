import { expect, test } from 'vitest'
import { T0 } from '../../../test/support/fixtures/builders.ts'
import { aManagedCluster, aNodeOperation } from '../../../test/support/fixtures/node-builders.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import type { OperationPhase } from '../../api/v1alpha1/node-phases.ts'
import { type Outbox, planOutbox, type SendResult } from './plan-outbox.ts'

const AT = '2026-01-05T12:00:00Z'
const EMPTY: Outbox = { seen: [], pending: [] }
const receivers = [{ name: 'hook', type: 'webhook' as const }]

const inPhase = (phase: OperationPhase, reason: string = phase) =>
  aNodeOperation(
    {},
    {
      status: {
        phase,
        startedAt: AT,
        conditions: [{ type: 'Ready', status: 'False', reason, message: '', lastTransitionTime: AT }],
      },
    },
  )

const observe = (outbox: Outbox | undefined, operations: NodeOperation[], now = T0) =>
  planOutbox({ cluster: aManagedCluster(), receivers, operations, outbox, attempts: new Map() }, now)
const after = (...passes: NodeOperation[][]) =>
  passes.reduce((outbox, operations) => observe(outbox, operations).status, EMPTY)
const events = ({ pending }: Outbox) => pending.map(({ notification }) => notification.event)

test('each transition is queued once, however often it is seen', () => {
  const story = [
    inPhase('Pending'),
    inPhase('Running'),
    inPhase('Frozen'),
    inPhase('Running'),
    inPhase('Frozen', 'NoCapacity'),
    inPhase('Running'),
    inPhase('Succeeded'),
  ]
  const outbox = after(...story.flatMap((operation) => [[operation], [operation]]), [])
  expect(events(outbox)).toEqual(['Started', 'Frozen', 'Resumed', 'AutoFrozen', 'Resumed', 'Succeeded'])
  expect(new Set(outbox.pending.map(({ notification }) => notification.id)).size).toBe(6)
  expect(outbox.seen).toEqual([])
})

test('an operation that ended between two passes is reported whole', () => {
  expect(events(after([inPhase('Failed')]))).toEqual(['Started', 'Failed'])
})

test('an operation that never started is refused, not failed', () => {
  expect(events(after([aNodeOperation({}, { status: { phase: 'Failed' } })]))).toEqual(['Refused'])
})

test('deleting a running operation is reported as a cancellation', () => {
  expect(events(after([inPhase('Running')], [], []))).toEqual(['Started', 'Cancelled'])
})

test('history from before the first receiver is not replayed', () => {
  const history = [inPhase('Failed')]
  expect(events(observe(observe(undefined, history).status, history).status)).toEqual([])
})

const ended = [inPhase('Succeeded')]
const answered = (result?: SendResult, now = T0) =>
  planOutbox(
    {
      cluster: aManagedCluster(),
      receivers,
      operations: ended,
      outbox: after(ended),
      attempts: new Map([['hook', { id: 'op-1-0', ...(result && { result }) }]]),
    },
    now,
  )

test('the next event waits for the one in flight', () => {
  expect(answered().actions).toEqual([])
  expect(answered({ state: 'sent' }).actions).toMatchObject([{ notification: { event: 'Succeeded' } }])
})

test.each([
  [0, 5_000],
  [90_000, 90_000],
  [1e12, 3_600_000],
])('with Retry-After of %i ms, the retry comes after %i ms', (retryAfterMs, delay) => {
  const plan = answered({ state: 'failed', error: 'busy', retryAfterMs })
  expect(plan).toMatchObject({ actions: [], requeueAfterMs: delay, notes: [{ reason: 'NotificationFailed' }] })
  expect(observe(plan.status, ended, T0 + delay).actions).toMatchObject([{ notification: { id: 'op-1-0' } }])
})

test.each([
  ['rejected', T0],
  ['failed', T0 + 24 * 3_600_000],
] as const)('a hopeless event (%s) is dropped with a warning', (state, now) => {
  const plan = answered({ state, error: 'no' }, now)
  expect(events(plan.status)).toEqual(['Succeeded'])
  expect(plan.notes).toMatchObject([{ reason: 'NotificationDropped', level: 'Warning' }])
})

test('a full queue drops its oldest event with a warning', () => {
  const full = after(...Array.from({ length: 25 }, (_, index) => [inPhase(index % 2 ? 'Frozen' : 'Running')]))
  const plan = observe(full, ended)
  expect(events(plan.status)).toEqual([...events(full).slice(1), 'Succeeded'])
  expect(plan.notes).toMatchObject([{ message: expect.stringMatching(/Started .* 25 newer/) }])
})
