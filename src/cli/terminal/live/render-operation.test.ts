import { expect, test } from 'vitest'
import { plainText } from './line.ts'
import { NodeTurn } from './node-turn.ts'
import type { OperationNodeView, OperationView } from './operation-view.ts'
import { renderOperation } from './render-operation.ts'

const NOW = Date.parse('2026-01-02T10:00:00Z')
const ago = (seconds: number): string => new Date(NOW - seconds * 1000).toISOString()
const SIZE = { rows: 24, columns: 120 }

const node = (name: string, more: Partial<OperationNodeView> = {}): OperationNodeView => ({
  name,
  group: 'workers',
  step: 'Draining',
  since: ago(12),
  ...more,
})
const operation = (more: Partial<OperationView> = {}): OperationView => ({
  name: 'demo-x1',
  cluster: 'demo',
  type: 'Rollout',
  phase: 'Running',
  ended: false,
  cancelRequested: false,
  state: 'Updating',
  startedAt: ago(133),
  progress: { total: 8, done: 3, outOfDate: 4, inFlight: 2, failed: 0, skipped: 1 },
  nodes: [node('worker-1', { podsLeft: 2 }), node('worker-22', { step: 'Starting', since: ago(3) })],
  eta: ago(-125),
  ...more,
})

function lines(more: Partial<OperationView> = {}, size = SIZE): string[] {
  const turns = operation(more).nodes.map((one) => new NodeTurn(one, '', { isWide: false }, NOW))
  return renderOperation({ operation: operation(more), turns }, NOW, size).map(plainText)
}

test('the screen has a line for each node in progress, and then the counts and times', () => {
  expect(lines({ cancelRequested: true })).toEqual([
    'worker-1  draining: 2 pods left',
    'worker-22  starting',
    'demo: Rollout demo-x1 is running, cancel requested',
    '3/8 done, 2 in progress, 1 left out, 2m 13s so far, about 2m 5s left',
  ])
  expect(lines({ phase: 'Succeeded', ended: true, endedAt: ago(10), nodes: [] }).at(-1)).toMatch(/took 2m 3s$/)
})

test('what a server sends cannot steer the terminal', () => {
  const cause = '\u001b[2Jgone\nnext\u009b1A'
  const hold = { kind: 'Paused', cause, since: ago(1) } as const
  expect(lines({ message: `paused: ${cause}`, hold })).toContain('paused: [2Jgone next 1A')
})

test.each([3, 5, 8, 24])('50 nodes fit into %i rows', (rows) => {
  const shown = lines({ nodes: Array.from({ length: 50 }, (_, at) => node(`worker-${at}`)) }, { rows, columns: 80 })
  expect([shown.length, shown.at(-3)]).toEqual([rows, `and ${53 - rows} more`])
})

test('a blocked operation has no estimate, and gives a shared cause once', () => {
  const shown = lines({ nodes: ['a', 'b'].map((name) => node(name, { waitingFor: 'a slow pod' })) })
  expect(shown.slice(0, 2)).toEqual(['a  waiting: a slow pod', 'b  waiting, like a'])
  expect(shown.join()).not.toContain('about')
})

test('a long cause of a freeze leaves room for the next command', () => {
  const hold = { kind: 'Frozen', cause: 'a budget allows no eviction; '.repeat(100), since: ago(1) } as const
  const remedy = 'fix the cause, then run `kobe node unfreeze demo`'
  const shown = lines({ phase: 'Frozen', hold, remedy, nodes: [] }, { rows: 24, columns: 80 })
  expect([shown[0], shown.at(-1)]).toEqual([
    'demo: Rollout demo-x1 is frozen',
    expect.stringContaining('`kobe node unfreeze demo`'),
  ])
  expect(shown.filter((line) => line.length > 80)).toEqual([])
})
