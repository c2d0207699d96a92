import { expect, test } from 'vitest'
import type { CommandContext } from '../define-command.ts'
import { createOutput } from '../terminal/output.ts'
import { printPlan, printPlanInShort, type RolloutPlan } from './plan-table.ts'

const EMPTY: RolloutPlan = {
  cluster: 'prod',
  state: 'Running',
  groups: [],
  batches: [],
  leftOut: [],
  totalNodes: 0,
  estimateMs: 0,
  estimateBasis: '',
  notes: [],
}

function printed(
  print: (context: CommandContext, plan: RolloutPlan) => void,
  plan: Partial<RolloutPlan>,
  format = 'table',
): string {
  const written: string[] = []
  const sink = { write: (text: string) => written.push(text) }
  const output = createOutput(sink, sink, { color: false })
  print({ output, format } as unknown as CommandContext, { ...EMPTY, ...plan })
  return written.join('')
}

test.each([printPlan, printPlanInShort])('pending answers about restarts are not called nothing to do', (print) => {
  const text = printed(print, { leftOut: [{ node: 'n1', reason: 'RestartUnknown', message: 'no report' }] })
  expect(text).toContain('whether 1 node needs a restart is not known yet: the answers are pending')
  expect(text).not.toMatch(/no node to|Nothing to roll/)
})

test('a plan whose nodes are all left out is not called nothing to do', () => {
  const text = printed(printPlan, { leftOut: [{ node: 'n1', reason: 'LocalData', message: 'it holds a volume' }] })
  expect(text).toContain('No node can be rolled')
  expect(text).not.toContain('Nothing to roll')
  expect(printed(printPlan, {})).toContain('Nothing to roll.')
})

test("one node's reason is not shown for its whole group", () => {
  const message = 'it is annotated do-not-disrupt'
  const groups = [{ name: 'workers', type: 'worker' as const, nodes: 5, outOfDate: 1, skipped: message }]
  expect(
    printed(printPlan, { groups, leftOut: [{ node: 'n1', group: 'workers', reason: 'DoNotDisrupt', message }] }),
  ).not.toContain('all of')
  expect(printed(printPlan, { groups })).toContain('all of workers')
})

test('a long list of pods keeps those that do not fit', () => {
  const fitting = Array.from({ length: 60 }, (_unused, at) => ({
    pod: `default/web-${at}`,
    verdict: 'Fits' as const,
    to: 'n2',
  }))
  const pods = [...fitting, { pod: 'default/large', verdict: 'DoesNotFit' as const, reason: 'Insufficient cpu' }]
  const nodes = [{ name: 'n1', reasons: [], findings: [], pods }]
  const plan = { totalNodes: 1, batches: [{ group: 'workers', nodes, waitsFor: [], estimateMs: 0 }] }
  expect(printed(printPlan, plan)).toMatch(/default\/large +n1 +DoesNotFit +- +Insufficient cpu\n+and 60 more/)
  expect(printed(printPlan, plan, 'wide')).toContain('default/web-59')
})

test.each([printPlan, printPlanInShort])('a timeout is not shown as an estimate', (print) => {
  const estimateMs = 1_800_000
  const batches = [{ group: 'workers', nodes: [{ name: 'n1', reasons: [], findings: [] }], waitsFor: [], estimateMs }]
  const text = printed(print, { totalNodes: 1, batches, estimateMs, estimateUnknown: true })
  expect(text).toContain('unknown')
  expect(text).not.toContain('30m')
})

test('a long plan ends with its blocks and warnings, and groups equal findings', () => {
  const batches = Array.from({ length: 1_000 }, (_, at) => {
    const finding =
      at === 999 ? ({ kind: 'Unmanaged', blocks: true } as const) : ({ kind: 'LongJob', blocks: false } as const)
    const findings = [{ ...finding, pods: [], budgets: [], message: `about ${finding.kind}` }]
    return { group: 'workers', waitsFor: [], estimateMs: 0, nodes: [{ name: `n${at}`, reasons: [], findings }] }
  })
  const plan = { batches, notes: [{ level: 'Warning' as const, reason: 'Interruption', message: 'a gap' }] }
  const text = printed(printPlan, plan)
  expect(text).toMatch(
    /BATCH.*and 970 more.*n999 +blocked.*and 996 more \(note: LongJob\).*Blocked +n999\nWarning +a gap\n$/s,
  )
  expect(text.split('\n').length).toBeLessThan(60)
  expect(printed(printPlan, plan, 'wide').match(/about LongJob/g)).toHaveLength(999)
})
