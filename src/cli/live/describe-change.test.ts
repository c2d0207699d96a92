import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createChangeLog } from './describe-change.ts'
import type { OperationNodeView, OperationView } from './operation-view.ts'
import { createPresenter } from './presenter.ts'

const node = (name: string, step: OperationNodeView['step'], waitingFor?: string): OperationNodeView => ({
  name,
  group: 'workers',
  step,
  since: '2026-01-02T10:00:00Z',
  ...(waitingFor === undefined ? {} : { waitingFor }),
})
const operation = (
  done: number,
  nodes: readonly OperationNodeView[],
  more: Partial<OperationView> = {},
): OperationView => ({
  name: 'demo-x1',
  cluster: 'demo',
  type: 'Rollout',
  phase: 'Running',
  ended: more.phase !== undefined && more.phase !== 'Pending',
  cancelRequested: false,
  progress: { total: 2, done, outOfDate: 2 - done, inFlight: 0, failed: 0, skipped: 0 },
  nodes,
  ...more,
})

describe('the log of an operation', () => {
  test('prints phase, steps, progress and the end, each once', () => {
    const log = createChangeLog()
    const told = [
      operation(0, [], { phase: 'Pending' }),
      operation(0, [node('a', 'Draining', 'pod x')], { eta: new Date(61_000).toISOString() }),
      operation(0, [node('a', 'Draining', 'pod x')], { eta: new Date(61_000).toISOString() }),
      operation(0, [node('a', 'Starting')]),
      operation(1, [node('b', 'Draining')]),
      operation(2, [node('b', 'Verifying')], { phase: 'Succeeded' }),
    ].map((one, index) => log.push(one, index * 1000))
    expect(told).toEqual([
      ['demo: Rollout demo-x1 is Pending, 0/2 done'],
      ['demo: Rollout demo-x1 is Running, 0/2 done, about 1m left', 'a: Draining, waits for: pod x'],
      [],
      ['a: Starting'],
      ['demo: 1/2 done', 'a: done', 'b: Draining'],
      ['b: done', 'demo: Rollout demo-x1 is Succeeded, 2/2 done'],
    ])
  })

  test('leaves the cause of a failed node to the result', () => {
    expect(createChangeLog().push(operation(0, [node('a', 'Failed', 'a long cause')]), 0)).toContain('a: Failed')
  })

  test('repeats what a node waits for when it changes, but not on every attempt', () => {
    const log = createChangeLog()
    const push = (waitingFor: string, at: number) => log.push(operation(0, [node('a', 'Draining', waitingFor)]), at)
    push('3 pods', 0)
    expect(push('2 pods', 5_000)).toEqual([])
    expect(push('1 pod', 15_000)).toEqual(['a: Draining, waits for: 1 pod'])
    expect(push('1 pod', 60_000)).toEqual([])
  })

  test('names what holds up a drain only once it takes long', () => {
    const log = createChangeLog()
    const waitingFor = '1 of 2 pods still to go after 1 s: BudgetExhausted: default/web-1'
    const push = (at: number) => log.push(operation(0, [node('a', 'Draining', waitingFor)]), at)
    expect(push(0)).toContain('a: Draining, waits for: 1 of 2 pods still to go')
    expect(push(15_000)).toEqual([`a: Draining, waits for: ${waitingFor}`])
  })

  test('reports the start of a pause with its reason, and a request to cancel', () => {
    const log = createChangeLog()
    log.push(operation(0, []), 0)
    const paused = operation(0, [], { message: 'paused: control-2 is not Ready' })
    expect(log.push(paused, 1)).toEqual(['demo: paused: control-2 is not Ready'])
    expect(log.push(paused, 2)).toEqual([])
    expect(log.push(operation(0, [], { cancelRequested: true }), 3)).toEqual([
      'demo: cancel requested: it ends after the nodes in flight',
    ])
  })

  test('a node that a rotation gives back before it freezes is not called done', () => {
    const log = createChangeLog()
    log.push(operation(0, [node('a', 'Provisioning')]), 0)
    expect(log.push(operation(0, []), 1)).toEqual([])
    expect(log.push(operation(0, [], { phase: 'Frozen' }), 2)).toEqual(['demo: Rollout demo-x1 is Frozen, 0/2 done'])
    log.push(operation(0, [node('b', 'Draining')]), 3)
    expect(log.push(operation(1, []), 4)).toEqual(['demo: 1/2 done', 'b: done'])
  })

  test('a node that failed is not called done', () => {
    const log = createChangeLog()
    log.push(operation(0, [node('a', 'Draining')]), 0)
    expect(log.push(operation(0, [node('a', 'Failed')]), 1)).toEqual(['a: Failed'])
    expect(log.push(operation(0, [], { phase: 'Failed' }), 2)).toEqual(['demo: Rollout demo-x1 is Failed, 0/2 done'])
  })
})

test.each(['frozen: no capacity', 'waiting: check web fails', 'waiting for long jobs: train'])(
  'logs once why nothing moves: %s',
  (message) => {
    const log = createChangeLog()
    log.push(operation(0, []), 0)
    expect([1, 2].map((now) => log.push(operation(0, [], { message }), now))).toEqual([[`demo: ${message}`], []])
  },
)

test('a cause that follows another one closely is printed later, also without a further update', async () => {
  vi.useFakeTimers()
  onTestFinished(() => {
    vi.useRealTimers()
  })
  const lines: string[] = []
  const context = { format: 'text', output: { line: (text: string) => lines.push(text) } }
  const presenter = createPresenter(context as never, { footer: '' })
  for (const cause of ['checking for locks', 'apt-get holds a lock'])
    presenter.operation(operation(0, [node('a', 'Claimed', cause)]) as never)
  vi.advanceTimersByTime(60_000)
  await presenter.done(undefined)
  expect(lines.slice(1)).toEqual([expect.stringContaining('checking'), expect.stringContaining('apt-get holds a lock')])
})

test('the count that a resumed run begins with makes no node done', () => {
  const log = createChangeLog()
  log.push(operation(0, [], { phase: 'Pending' }), 0)
  log.push(operation(1, [node('b', 'Draining')]), 1)
  expect(log.push(operation(1, []), 2)).toEqual([])
})
