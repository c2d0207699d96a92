import { describe, expect, test } from 'vitest'
import {
  aManagedCluster,
  aMember,
  aNodeOperation,
  CAN_RESTART,
  heldNodes,
} from '../../../../test/support/fixtures/node-builders.ts'
import { aTrigger } from '../../../../test/support/fixtures/rotation-builders.ts'
import { NIGHTLY, NOON, Scenario, started, V2, workers } from '../../../../test/support/harness/policy-scenario.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation, Label } from '../../../api/v1alpha1/labels.ts'
import type { NodeSettings } from '../../../api/v1alpha1/managed-cluster.ts'
import type { RotationPolicy } from '../../../api/v1alpha1/rotation-policy.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import { fleetFacts } from '../schedule/waves.ts'
import type { RotationObserved } from './model.ts'

describe('the target is stated once', () => {
  const inPlace = { capabilities: { ...CAN_RESTART, upgrade: true } }
  test.each<[string, NodeSettings, RotationPolicy, Partial<RotationObserved>, object]>([
    ['image', V2, {}, {}, { strategy: 'Replace' }],
    [
      "a scaling group's launch image",
      {},
      {},
      { scalingGroups: [{ name: 'worker', size: 2, settings: V2 }] },
      { strategy: 'Replace' },
    ],
    ['settings', { offering: 'large' }, {}, {}, { strategy: 'Restart' }],
    ['image and settings', { ...V2, offering: 'large' }, {}, {}, { strategy: 'Replace' }],
    ['age', {}, { maxNodeAge: '9h' }, {}, { strategy: 'Replace', createdBefore: '2027-01-04T03:00:00Z' }],
    ['version', {}, { version: 'v1.33.2' }, inPlace, { type: 'Upgrade', version: 'v1.33.2' }],
    ['version without in-place upgrades', {}, { version: 'v1.33.2' }, {}, { strategy: 'Replace', version: 'v1.33.2' }],
    ['settings beside an image that cannot change', { ...V2, offering: 'large' }, {}, inPlace, { strategy: 'Restart' }],
  ])('drift of %s starts one operation', (_, ...[settings, policy, facts, spec]) => {
    expect(started(settings, policy, facts).operations).toMatchObject([{ spec }])
  })

  test.each<[string, ...ConstructorParameters<typeof Scenario>]>([
    ['UpToDate', { image: 'v1' }, { maxNodeAge: '11h', version: 'v1.33.0' }],
    ['Drifted', V2, { mode: 'Manual' }],
    ['Frozen', V2, {}, { freezes: [{ name: 'stop', reason: 'incident' }] }],
    ['NoData', V2, {}, { nodesKnown: false }],
    ['Unsupported', V2, {}, inPlace],
    ['DoNotDisrupt', V2, {}, { members: workers({ doNotDisrupt: true }) }],
    [
      'PreflightFailed',
      V2,
      {},
      { members: [...workers(), aMember('w3', { machine: { settings: V2 }, node: { ready: false } })] },
    ],
    ['WindowTooShort', V2, { windows: [{ start: '12:00', end: '12:20' }] }],
    ['PolicyInvalid', V2, { windows: [{ start: '00:00', end: '00:00', timeZone: 'Europe/Berlim' }] }],
    ['PolicyInvalid', V2, { bakeTime: '9000h' }],
  ])('nothing starts, and the status says %s', (reason, ...args) => {
    const scenario = started(...args)
    expect(scenario.advance(0).reason).toBe(reason)
    expect(scenario.operations).toEqual([])
  })

  test('a machine that an interrupted rotation left missing is drift', () => {
    const scenario = new Scenario({})
    scenario.cluster.status!.replacements = [{ name: 'w4', replaces: 'w3', group: 'worker', settings: {} }]
    scenario.advance(0)
    expect(scenario.operations).toMatchObject([{ spec: { strategy: 'Replace' } }])
  })

  test('it starts at the opening of the window that the status announces', () => {
    const scenario = started(V2, NIGHTLY)
    expect(scenario.advance(599.95)).toMatchObject({ reason: 'WindowClosed', nextWindow: '2027-01-04T22:00:00Z' })
    expect(scenario.plan().requeueAfterMs).toBe(3_000)
    expect(scenario.advance(0.05).reason).toBe('Operating')
  })

  test('a changed target supersedes the running operation, and manual mode cancels it', () => {
    const scenario = started(V2)
    expect(scenario.plan().actions).toEqual([])
    scenario.cluster.spec.nodeGroups[0]!.settings = { image: 'v1' }
    expect(scenario.plan().actions).toMatchObject([{ kind: 'SupersedeOperation' }])
    scenario.cluster.spec.policy = {}
    expect(scenario.plan().actions).toMatchObject([{ kind: 'CancelOperation' }])
  })
})

test('a closed window ends an automatic operation, and does not bind a requested one', () => {
  const observed = heldNodes(workers(), { spec: { policy: NIGHTLY } })
  expect(planNodeOperation(observed, NOON).actions).toMatchObject([{ status: { operation: { batch: {} } } }])
  observed.operation.metadata.labels = { [Label.automatic]: 'true' }
  expect(planNodeOperation(observed, NOON).actions).toMatchObject([
    { status: { operation: { outcome: { reason: 'WindowClosed' } } } },
  ])
})

describe('requested restarts', () => {
  const ON = { mode: 'Manual', restarts: { enabled: true, conditions: ['KernelDeadlock'] } } satisfies RotationPolicy
  const requesting = (node: object) => ({ members: [workers()[0]!, workers(node)[1]!] })
  const annotated = requesting({ annotations: { [Annotation.restartRequired]: 'true' } })
  const DONE = { total: 1, done: 1, skipped: 0, outOfDate: 0, inFlight: 0, failed: 0 }

  test('are off by default, and the status says who waits', () => {
    const scenario = started({}, {}, annotated)
    expect(scenario.advance(0).message).toMatch(/policy.restarts is off.*: w2$/)
    expect(scenario.operations).toEqual([])
  })

  test('wait for the window, and start nothing else in manual mode', () => {
    const scenario = started(V2, { ...ON, ...NIGHTLY }, annotated)
    expect(scenario.advance(599)).toMatchObject({ reason: 'WindowClosed' })
    scenario.advance(1)
    expect(scenario.operations).toMatchObject([
      { spec: { selector: { names: ['w2'] }, restart: { when: 'Required' } } },
    ])
    expect(scenario.plan().actions).toEqual([])
    scenario.cluster.spec.policy = { mode: 'Automatic' }
    expect(scenario.plan().actions).toMatchObject([
      { kind: 'CancelOperation', reason: 'policy.restarts was turned off' },
    ])
  })

  test.each([
    ['a request that a restart does not clear waits for the next day', {}, 1],
    ['a new annotation does not', { [Annotation.restartRequired]: 'true' }, 2],
  ])('%s', (_, annotations, operations) => {
    const conditions = [{ type: 'KernelDeadlock', status: 'True' }]
    const scenario = started({}, ON, requesting({ conditions }))
    const id = scenario.operations[0]!.spec.restart!.id
    scenario.facts = requesting({ conditions, annotations: { ...annotations, [Annotation.restartId]: id } })
    scenario.end({ phase: 'Succeeded', counts: DONE })
    scenario.advance(19 * 60)
    expect(scenario.operations).toHaveLength(operations)
    scenario.advance(60)
    expect(scenario.operations).toHaveLength(2)
  })
})

test('a setting that the provider does not report is unknown, not on target', () => {
  const members = [...workers(), aMember('w3', { machine: { settings: {} } })]
  expect(started({ offering: 'small' }, {}, { members }).advance(0).message).toBe(
    'the provider reports no offering for w3, so it is unknown whether the settings are met',
  )
})

describe('no hot loop', () => {
  test('settings that a machine did not take are not tried again until the provider reports something else', () => {
    const reports = (offering: string) => ({
      members: [workers()[0]!, aMember('w2', { machine: { settings: { offering } } })],
    })
    const scenario = started({ offering: 'large' }, {}, reports('LARGE'))
    const ready = {
      type: 'Ready',
      status: 'False',
      reason: 'SettingsNotTaken',
      message: '',
      lastTransitionTime: '',
    } as const
    scenario.end({ phase: 'Failed', conditions: [ready] })
    expect(scenario.advance(7 * 1440).reason).toBe('SettingsNotTaken')
    scenario.facts = reports('large')
    expect(scenario.advance(0).reason).toBe('Operating')
  })

  test.each(['Failed', 'Succeeded'] as const)('operations that end as %s without progress back off', (phase) => {
    const scenario = started(V2)
    for (const pause of [10, 20, 40, 80, 160, 320, 360]) {
      expect(scenario.end({ phase })).toBe(pause)
      expect(scenario.advance(pause - 1).reason).toBe('RetryBackoff')
      expect(scenario.advance(1).reason).toBe('Operating')
    }
  })

  test('nodes that an operation skipped come back in the next one', () => {
    const scenario = started(V2)
    const counts = { total: 3, done: 1, skipped: 2, outOfDate: 0, inFlight: 0, failed: 0 }
    scenario.advance(scenario.end({ phase: 'Succeeded', counts }))
    expect(scenario.operations).toHaveLength(2)
  })

  test('cancelling or deleting the operation pauses for a day, unless the target changes', () => {
    const scenario = started(V2)
    expect(scenario.end({ phase: 'Cancelled' })).toBe(1440)
    expect(scenario.advance(1440).reason).toBe('Operating')
    scenario.operations = []
    scenario.advance(0)
    expect(scenario.advance(1439).reason).toBe('RetryBackoff')
    scenario.cluster.spec.nodeGroups[0]!.settings = { image: 'v3' }
    expect(scenario.advance(0).reason).toBe('Operating')
  })

  test('a cancelled requested rotation is not taken over', () => {
    const scenario = new Scenario(V2)
    const status = { phase: 'Cancelled', finishedAt: formatTimestamp(NOON) } as const
    scenario.operations = [aNodeOperation({}, { status })]
    scenario.cluster.status!.lastOperation = { name: 'roll', uid: 'op-1', ...status }
    expect(scenario.advance(0).reason).toBe('RetryBackoff')
  })
})

describe('waves', () => {
  function fleet(settings: NodeSettings = {}, triggers = [] as ReturnType<typeof aTrigger>[]) {
    const first = started(settings, { mode: 'Manual', bakeTime: '1h' })
    first.cluster.metadata.name = 'staging'
    const second = new Scenario(V2, { wave: 5 })
    second.facts = fleetFacts(second.cluster, [first.cluster, second.cluster, aManagedCluster()], triggers)
    const advance = (minutes: number) => first.advance(minutes) && second.advance(minutes)
    return { first, second, advance }
  }

  test('a wave starts when the one before has been on target for the bake time', () => {
    const { first, advance } = fleet(V2)
    expect(advance(500).message).toContain('cluster staging of wave 0 is not up to date')
    first.facts = { members: [aMember('w1', { machine: { settings: V2 } })] }
    expect([advance(10), advance(59), advance(1)].map(({ reason }) => reason)).toEqual([
      'WaveWaiting',
      'WaveWaiting',
      'Operating',
    ])
  })

  test('a later wave does not overtake when its manifest arrives first', () => {
    const { first, second, advance } = fleet()
    expect(advance(500).reason).toBe('WaveWaiting')
    first.cluster.metadata.generation = 2
    expect(second.advance(500).reason).toBe('WaveWaiting')
  })

  test.each([
    ['a failing check restarts the bake', { health: [{ name: 'p99', passes: 0, message: 'slow' }] }, 'WaveWaiting'],
    ['an API outage restarts the bake', { nodesKnown: false, nodesError: 'refused' }, 'WaveWaiting'],
    ['an operator restart does not', { health: [{ name: 'p99', passes: 0, message: '', pending: true }] }, 'Operating'],
  ])('%s', (_, facts, reason) => {
    const { first, advance } = fleet()
    advance(0)
    first.facts = facts
    expect(advance(60).reason).toBe('WaveWaiting')
    first.facts = {}
    expect(advance(1).reason).toBe(reason)
  })

  test('a frozen cluster holds later waves, with an Event that names it', () => {
    const { second, advance } = fleet({}, [aTrigger('freeze', { clusterName: 'staging' })])
    advance(0)
    advance(500)
    expect(second.operations).toEqual([])
    expect(second.plan().notes).toMatchObject([
      { reason: 'WaveFrozen', level: 'Warning', message: expect.stringContaining('staging') },
    ])
  })
})
