import { expect, test } from 'vitest'
import { BUDGET_SECONDS } from './budget.ts'
import { filesOutsideGate } from './phases.ts'
import { selectFiles } from './selection.ts'
import { suitesOf } from './suites.ts'
import { RECORD, readTimes } from './times.ts'

const times = readTimes(RECORD)

const GUARDS = [
  ['src/core/nodes/run/before-removal.ts', 'test/integration/nodes/safeguards/retire.test.ts'],
  ['src/core/nodes/retire/early-trials.ts', 'test/integration/nodes/safeguards-wide/retire.test.ts'],
  ['src/core/nodes/run/plan-batch.ts', 'test/integration/nodes/safeguards/maintain.test.ts'],
  ['src/core/nodes/run/plan-batch.ts', 'test/integration/nodes/safeguards-wide/maintain.test.ts'],
  ['src/core/nodes/run/before-removal.ts', 'test/integration/nodes/kept-scenarios.test.ts'],
  ['src/core/nodes/run/slide-window.ts', 'test/integration/nodes/safeguards-wide/rotate.test.ts'],
  ['src/core/nodes/run/max-failed.ts', 'test/proofs/explore/set-aside.test.ts'],
  ['src/core/maintain/start/resume.ts', 'test/proofs/explore/set-aside.test.ts'],
  ['src/runs/run.ts', 'test/e2e/cli/maintain.test.ts'],
  ['src/runs/run.ts', 'test/proofs/explore/safeguards-set-aside.test.ts'],
  ['src/core/lease/queue.ts', 'test/e2e/pools/teams/limit.test.ts'],
  ['src/page/views/login.tsx', 'test/e2e/page/page.test.ts'],
  ['scripts/tests/request.ts', 'test/e2e/runner/gate.test.ts'],
  ['package-lock.json', 'test/e2e/install/chart.test.ts'],
] as const

test.for(GUARDS)('a change of %s gets room for %s, also if no file has a pass', ([path, guard]) => {
  const isOutdated = (file: string) => suitesOf(file).some(({ guards }) => guards(path))
  expect(selectFiles(isOutdated, [path], times).added).toContain(guard)
  expect(selectFiles(() => true, [path], times).added).toContain(guard)
})

test('a file with a current pass is neither added nor named as left out', () => {
  expect(selectFiles(() => false, ['src/page/app.tsx'], times)).toMatchObject({ added: [], leftOut: [] })
})

test('an edited test file goes first', () => {
  const edited = 'test/e2e/pools/undo.test.ts'
  expect(selectFiles(() => true, ['src/page/app.tsx', edited], times).added[0]).toBe(edited)
})

test.for([
  ['an unknown', []],
  ['a wide', GUARDS.map(([path]) => path)],
] as const)('if %s change calls for everything, the gate fills its budget and names the rest', ([, changed]) => {
  const { added, leftOut, seconds } = selectFiles(() => true, changed, times)
  expect([...added, ...leftOut].sort()).toEqual(filesOutsideGate().sort())
  expect(seconds).toBeLessThanOrEqual(BUDGET_SECONDS)
  expect(seconds).toBeGreaterThan(BUDGET_SECONDS - 60)
})
