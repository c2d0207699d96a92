import { expect, onTestFinished, test, vi } from 'vitest'
import { Checklist } from './checklist.ts'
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

/** Returns a function that takes an update and its time in seconds, and returns the new lines. */
function startLog(words = {}) {
  const checklist = new Checklist({ isWide: false, ...words })
  return (update: OperationView, seconds: number) =>
    checklist.push(update, seconds * 1000).map(({ label, text }) => label + text)
}

const draining = (podsLeft: number, reason: string, pod = 'default/db'): OperationNodeView => ({
  ...node('a', 'Draining', 'the whole message'),
  podsLeft,
  cause: { reason, objects: [pod], message: `about ${pod}` },
})

test('a node gets a line for each real change, and its times at the end', () => {
  const push = startLog({ command: 'ssh', remarkOn: () => 'rebooted' })
  expect(
    [
      push(operation(0, [], { phase: 'Pending' }), 0),
      push(operation(0, [node('a', 'Marking')]), 0),
      push(operation(0, [draining(4, 'NotTried')]), 1),
      push(operation(0, [draining(3, 'Terminating')]), 2),
      push(operation(0, [draining(3, 'Terminating')]), 16),
      push(operation(0, [node('a', 'Changing')]), 20),
      push(operation(0, [node('a', 'Verifying')]), 40),
      push(operation(0, [node('a', 'Uncordoning')]), 41),
      push(operation(1, [node('b', 'Draining')], { eta: new Date(101_000).toISOString() }), 41),
      push(operation(2, [], { phase: 'Succeeded' }), 50),
    ].flat(),
  ).toEqual([
    'demo: Rollout demo-x1 is running',
    '[1/2] a  draining: 4 pods left',
    '[1/2] a  draining: 3 of 4 pods left',
    '[1/2] a  running ssh',
    '[1/2] a  verifying',
    '[1/2] a  done in 41s (drain 19s, command 20s), rebooted',
    'demo: about 1m left',
    '[2/2] b  draining',
    '[2/2] b  done in 9s (drain 9s), rebooted',
    'demo: Rollout demo-x1 has succeeded, 2/2 done',
  ])
})

test('a wait is printed once it has lasted, again for another object, and then only as a sign of life', () => {
  const push = startLog()
  const blocked = (pod?: string) => operation(0, [draining(1, 'BudgetExhausted', pod)])
  push(blocked('default/db.backup'), 0)
  expect(push(blocked('default/db.backup'), 2)).toEqual([])
  expect(push(blocked('default/db.backup'), 3)).toEqual(['[1/2] a  waiting: about default/db.backup'])
  expect(push(blocked(), 4)).toEqual(['[1/2] a  waiting: about default/db'])
  expect([30, 64, 65].map((at) => push(blocked(), at))).toEqual([[], ['demo: no change for 1m; a is waiting'], []])
})

test('a pending operation is silent for its first minute', () => {
  const push = startLog()
  expect([900, 959, 960].map((at) => push(operation(0, [], { phase: 'Pending' }), at).length)).toEqual([0, 0, 1])
})

test('-o wide has the internal steps and reasons', () => {
  const push = startLog({ isWide: true })
  expect(push(operation(0, [node('a', 'Marking')]), 0)).toContain('[1/2] a  preparing (Marking)')
  const lines = [1, 5].flatMap((at) => push(operation(0, [draining(1, 'BudgetExhausted')]), at))
  expect(lines.at(-1)).toContain('(Draining, BudgetExhausted)')
})

test('the text of a wait without a cause is shown as it comes', () => {
  const push = startLog()
  const text = '1 of 2 pods still to go after 1 s: BudgetExhausted: default/web-1'
  expect([0, 3].flatMap((at) => push(operation(0, [node('a', 'Draining', text)]), at))).toContain(
    `[1/2] a  waiting: ${text}`,
  )
})

test.each([
  ['frozen', 'Frozen', 'no capacity'],
  ['paused', 'Paused', 'c1 is not Ready'],
  ['waiting', 'Waiting', 'check web fails'],
  ['waiting for long jobs', 'WaitingForJobs', 'train'],
] as const)('logs once why nothing moves: %s', (title, kind, cause) => {
  const message = `${title}: ${cause}`
  const hold = { kind, cause, since: '2026-01-02T10:00:00Z' }
  const push = startLog()
  push(operation(0, []), 0)
  expect([1, 5, 30].flatMap((at) => push(operation(0, [], { message, hold }), at))).toEqual([`demo: ${message}`])
})

test.each([
  ['was given back before a freeze', [operation(0, []), operation(0, [], { phase: 'Frozen' }), operation(1, [])]],
  ['has failed', [operation(0, [node('a', 'Failed', 'a long cause')]), operation(1, [], { phase: 'Failed' })]],
])('a node that %s is not called done', (_what, updates) => {
  const push = startLog()
  expect([operation(0, [node('a', 'Draining')]), ...updates].flatMap(push).join()).not.toMatch(/done in|long cause/)
})

test('the count that a resumed run begins with makes no node done', () => {
  const push = startLog()
  push(operation(0, [], { phase: 'Pending' }), 0)
  expect(push(operation(1, [node('b', 'Draining')]), 1)).toContain('[2/2] b  draining')
  expect(push(operation(1, []), 2)).toEqual([])
})

test('a warning is printed unless the status has its reason, also without a further update', async () => {
  vi.useFakeTimers()
  onTestFinished(() => {
    vi.useRealTimers()
  })
  const lines: string[] = []
  const context = { format: 'text', output: { say: (_label: string, text: string) => lines.push(text) } }
  const presenter = createPresenter(context as never, { footer: '' })
  presenter.note({ level: 'Warning', reason: 'NoRoom', message: 'other words' })
  presenter.note({ level: 'Warning', reason: 'CordonLost', message: 'somebody uncordoned a' })
  const hold = { kind: 'Waiting', cause: 'no room', since: '2026-01-02T10:00:00Z' } as const
  presenter.operation(operation(0, [], { reason: 'NoRoom', message: 'waiting: no room', hold }) as never)
  vi.advanceTimersByTime(10_000)
  expect(lines.slice(1)).toEqual(['somebody uncordoned a', 'demo: waiting: no room'])
  await presenter.done(undefined)
})

test.each([
  ['lifted', false, { phase: 'Running' }, 0],
  ['lifted', true, { phase: 'Running' }, 0],
  ['over', false, { phase: 'Succeeded', ended: true }, 0],
  ['in force', true, { phase: 'Frozen' }, 1],
])(
  'the replayed warning of a freeze that is %s is printed only while it holds (quiet: %s)',
  async (_, quiet, state, count) => {
    const lines: string[] = []
    const output = { say: (_label: string, text: string) => lines.push(text) }
    const presenter = createPresenter({ format: 'text', quiet, output } as never, { footer: '' })
    const message = 'frozen: a: no room. To continue, add a node, then run `kobe node unfreeze demo`'
    presenter.note({ level: 'Warning', reason: 'NoRoom', message })
    presenter.operation(operation(0, [], state as never) as never)
    await presenter.done(undefined)
    expect(lines.filter((line) => line === message)).toHaveLength(count)
  },
)

test('a terminal keeps what a node waits for when the viewer leaves', async () => {
  const lines: string[] = []
  const output = { say: (label: string, text: string) => lines.push(label + text), live: () => undefined }
  const presenter = createPresenter({ format: 'text', terminal: {}, output } as never, { footer: '' })
  presenter.operation(operation(0, [{ ...draining(1, 'BudgetExhausted'), since: '2020-01-01T00:00:00Z' }]) as never)
  await presenter.done(undefined)
  expect(lines).toEqual(['[1/2] a  waiting: about default/db'])
})

test('a node that is deleted in its turn is not called done, and does not hold up the lines of later nodes', () => {
  const push = startLog()
  const ofOne = (done: number) => ({ progress: { ...operation(done, []).progress!, total: 1 } })
  push(operation(0, [node('a', 'Verifying')]), 0)
  expect(push(operation(0, [node('b', 'Draining')], ofOne(0)), 1)).toEqual([
    '[1/2] a  was deleted before it was done',
    '[1/1] b  draining',
  ])
  expect(push(operation(1, [], ofOne(1)), 3)).toEqual(['[1/1] b  done in 2s (drain 2s)'])
})
