import { expect, test } from 'vitest'
import { checkBudget, estimateSeconds } from './budget.ts'
import { ciPhases, filesIn } from './phases.ts'
import { noTimes } from './times.ts'

const IN_GATE = 'test/e2e/leases/first-lease.test.ts'
const OUTSIDE = 'test/serial/fairness.test.ts'
const quick = Object.fromEntries(filesIn(ciPhases()).map((file) => [file, [1, 1] as const]))
const problemsWith = (files: object) => checkBudget({ ...noTimes(), files: { ...quick, ...files } }).problems

test('only the files of the gate count against the budget', () => {
  expect(problemsWith({ [OUTSIDE]: [99_999] })).toEqual([])
  expect(problemsWith({ [IN_GATE]: [99_999] })).toEqual([expect.stringContaining('over its budget')])
})

test.each([IN_GATE, OUTSIDE, 'test/integration/nodes/safeguards/retire.test.ts'])('%s needs a record', (file) => {
  expect(problemsWith({ [file]: undefined })).toEqual([expect.stringContaining(`test:record -- ${file}`)])
})

test('a file costs its share of the workers or of the cores, a stage at least its longest file, and a phase its longest stage', () => {
  const times = { ...noTimes(), files: { waits: [40, 2], computes: [40, 80], alone: [25, 1] } } as const
  const queue = { name: '', tiers: ['e2e'], files: ['waits', 'computes'] } as const
  const cluster = { name: '', tiers: ['cluster'], files: ['alone'] } as const
  expect(estimateSeconds([[queue], [cluster]], times)).toBe(10 + 40 + 25)
  expect(estimateSeconds([[queue, cluster]], times)).toBe(50)
  expect(estimateSeconds([[queue]], times, new Set(['computes']))).toBe(40)
})
