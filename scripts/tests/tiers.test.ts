import { globSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { NODE, run } from '../../test/support/run.ts'
import { GATE_CHECKS, QUICK_CHECKS } from './checks.ts'
import { LEFT_TO_THE_GATE, RUN_WHEN_CALLED_FOR, SLOW_GATE_FILES } from './gate.ts'
import { filesAndChecksIn } from './phases.ts'
import { parseRequest } from './request.ts'
import { explainSkip, toolsOf } from './skips.ts'
import { filesOf, isInSuite, QUICK_TIERS, ROOT, TIER_NAMES } from './tiers.ts'

describe('tiers', () => {
  test('every test file is in exactly one', () => {
    const exclude = ['node_modules', 'dist']
    const all = globSync('**/*.{test,spec}.{ts,mts,js,mjs}', { cwd: ROOT, exclude })
    expect(TIER_NAMES.flatMap(filesOf).sort()).toEqual(all.sort())
  })

  const chosen = (...commands: string[]) =>
    commands
      .map((command) => parseRequest(command.split(' ')))
      .flatMap(({ phases, isChosen }) => filesAndChecksIn(phases).filter(isChosen))
      .sort()
  const checks = Object.keys({ ...QUICK_CHECKS, ...GATE_CHECKS })

  test('the full run has every check and file once, except the release tier, also in shards', () => {
    const all = [...checks, ...TIER_NAMES.filter((tier) => tier !== 'release').flatMap(filesOf)].sort()
    expect(chosen('ci --all')).toEqual(all)
    expect(chosen('ci --all --shard=1/2', 'ci --all --shard=2/2')).toEqual(all)
    expect(chosen('release')).toEqual(filesOf('release'))
    expect(() => chosen('ci --shard=3/2')).toThrow('use the form 2/4')
  })

  test('the gate has every check, the quick tiers, the listed files and the selected ones once, also in shards beside npm test', () => {
    const quick = QUICK_TIERS.flatMap(filesOf).filter((file) => !RUN_WHEN_CALLED_FOR.includes(file))
    const gate = [...checks, ...quick, ...SLOW_GATE_FILES, ...parseRequest(['ci']).selection!.added].sort()
    expect(chosen('test', 'ci --after-npm-test')).toEqual(gate)
    expect(chosen('test', 'ci --shard=1/2', 'ci --shard=2/2')).toEqual(gate)
    expect(gate).toEqual(expect.arrayContaining(filesOf('e2e').filter((file) => isInSuite(file, 'upgrading/'))))
  })

  test('a name finds a file that its command leaves out otherwise', () => {
    expect(chosen(`test ${LEFT_TO_THE_GATE.join(' ')}`)).toEqual(LEFT_TO_THE_GATE.toSorted())
    expect(chosen('ci serial/fairness')).toEqual(['test/serial/fairness.test.ts'])
  })

  test('npm test needs no tool but kubectl', () => {
    expect(new Set(QUICK_TIERS.flatMap(filesOf).flatMap(toolsOf))).toEqual(new Set(['kubectl']))
  })

  test.for([
    ['test/e2e/nodes/rotation/freezes.test.ts', 'rotation', true],
    ['test/cluster/nodes/availability.test.ts', 'nodes', true],
    ['test/cluster/backends/k3s/lease.test.ts', 'k3s/lease', true],
    ['test/e2e/providers/aws/rotation.test.ts', 'nodes/rotation', false],
  ] as const)('%s is in the suite %s: %s', ([file, name, expected]) => {
    expect(isInSuite(file, name)).toBe(expected)
  })
})

describe('a skip', () => {
  const accepted = { cluster: 'test clusters need root' }

  test('is accepted if the machine cannot have the tool', () => {
    expect(explainSkip(['kubectl', 'cluster'], { cluster: 'missing' }, accepted)).toEqual({
      why: 'needs cluster: test clusters need root',
      isAccepted: true,
    })
  })

  test.for([
    ['no tool is missing', {}],
    ['a download failed', { kubectl: 'timeout' }],
    ['a download failed beside an accepted reason', { kubectl: 'timeout', cluster: 'missing' }],
  ] as const)('is refused if %s', ([, missing]) => {
    expect(explainSkip(['kubectl', 'cluster'], missing, accepted).isAccepted).toBe(false)
  })
})

test.for([
  'scripts/tests/index.ts test no-such-name',
  'scripts/tests/index.ts suites docs no-such-name',
  'scripts/conformance.ts no-such-name',
  'scripts/assets/index.ts no-such-name',
  'scripts/record-times.ts no-such-name',
  'bench/run.ts no-such-name',
])('a name that matches nothing fails: %s', async (command) => {
  const { code, stderr } = await run(NODE, command.split(' '), { cwd: ROOT })
  expect({ code, stderr }).toEqual({ code: 2, stderr: expect.stringMatching(/no-such-name|usage/) })
})
