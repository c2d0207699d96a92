import { expect, test } from 'vitest'
import { MINUTE, T0 } from '../../test/support/fixtures/builders.ts'
import { seededRandom } from '../../test/support/fixtures/seeded-random.ts'
import { MAX_NODES, type RunRecord } from '../core/maintain/record/record.ts'
import { EMPTY_TIMELINE, type Timeline, type Turn } from '../core/timeline/timeline.ts'
import { storedTimeline, withTimeline } from './stored-timeline.ts'

const RECORD: RunRecord = {
  id: 'run',
  startedAt: new Date(T0).toISOString(),
  options: { commandTimeout: '1h', nodeTimeout: '30m', settleTime: '1m', reboots: true },
  selection: {},
  commands: new Map(),
}
const STEPS = ['Cordoning', 'Draining', 'Stopping', 'Starting', 'Verifying'] as const

function timelineOf(nodes: number): Timeline {
  const random = seededRandom(1)
  const below = (limit: number): number => Math.floor(random() * limit)
  const ended = Array.from({ length: nodes }, (_, index): Turn => {
    const from = T0 + index * 6 * MINUTE + below(MINUTE)
    return {
      name: `ip-10-0-${below(256)}-${below(256)}.eu-west-1.compute.internal`,
      group: 'workers',
      from,
      to: from + 5 * MINUTE + below(MINUTE),
      steps: STEPS.map((step, at) => [step, at * MINUTE + below(MINUTE), `waiting for pod web-${below(1e9)}`]),
      isDone: true,
    }
  })
  return { ...EMPTY_TIMELINE, ended }
}

test('the record holds a turn for each node of the largest run', () => {
  expect(storedTimeline(withTimeline(RECORD, timelineOf(MAX_NODES), 'ended'))?.ended).toHaveLength(MAX_NODES)
})

test.each(['working', 'ended'] as const)(
  'a timeline that outgrows the record does not remove its first part: %s',
  (when) => {
    const first = timelineOf(10)
    const long = timelineOf(when === 'ended' ? 2 * MAX_NODES : 200)
    expect(storedTimeline(withTimeline(withTimeline(RECORD, first, when), long, when))).toEqual(first)
  },
)
