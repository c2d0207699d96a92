import { describe, expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import {
  aManagedCluster,
  aMember,
  aNodeOperation,
  CAN_RESTART,
  type HeldOptions,
  heldNodes,
  type MemberOptions,
  observedNodes,
  upToDate,
} from '../../../../test/support/fixtures/node-builders.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { ClusterNode, DrainFacts, NodesObserved } from '../model.ts'

const capabilities = { ...CAN_RESTART, replace: true }
const MEMBERS = ['c1', 'w1', 'w2', 'w3'].map((name) => aMember(name))
const LATE = T0 + 3_600_000
const stores = (operation: object) => ({ actions: [{ kind: 'SetCluster', status: { operation } }] })
const failsW3 = (text: string) =>
  stores({ batch: { nodes: [{ failed: {} }, { name: 'w3', failed: { message: expect.stringContaining(text) } }] } })
const refused = (text: string) => ({ actions: [], status: { phase: 'Failed', message: expect.stringContaining(text) } })

const request = (spec: HeldOptions['operation'], over: Partial<NodesObserved> = {}) =>
  planNodeOperation(
    observedNodes(MEMBERS, { capabilities, operation: aNodeOperation({ type: 'Scale', ...spec }), ...over }),
    T0,
  )

describe('the request', () => {
  test.for([
    [{ nodes: ['w9'] }, 'there is no node w9'],
    [{ nodes: ['c1'] }, 'only workers'],
    [{ nodes: ['w1', 'w2', 'w3'] }, 'no Ready, schedulable worker would remain'],
    [{ size: 2, group: 'control' }, 'there is no worker group control'],
    [{ size: 254 }, 'at most 250'],
    [{ size: 2, allowLastWorker: true }, 'allowLastWorker'],
  ] as [HeldOptions['operation'], string][])('%j is refused', ([spec, text]) => {
    expect(request(spec)).toMatchObject(refused(text))
  })

  test('is for one group', () => {
    const nodeGroups = [
      { name: 'gpu', type: 'worker' as const, selector: { names: ['w4'] } },
      { name: 'worker', type: 'worker' as const },
    ]
    const over = { cluster: aManagedCluster({ nodeGroups }), members: [...MEMBERS, aMember('w4', { group: 'gpu' })] }
    expect(request({ size: 2 }, over)).toMatchObject(refused('worker groups: gpu, worker'))
    expect(request({ nodes: ['w1', 'w4'] }, over)).toMatchObject(refused('one group at a time'))
    expect(request({ size: 2, group: 'gpu' }, over)).toMatchObject(refused('selects its nodes by name'))
    expect(request({ nodes: ['w4', 'm-w4'] }, over)).toMatchObject(
      stores({ scale: { group: 'gpu', to: 0, nodes: ['w4'] } }),
    )
  })

  test('stays within what the provider allows', () => {
    const group = (size: number) => ({
      capabilities: { ...capabilities, scalingGroups: true },
      scalingGroups: [{ name: 'worker', size, minSize: 2, maxSize: 4, settings: {} }],
    })
    expect(request({ size: 5 }, group(3))).toMatchObject(refused('maximum size of 4'))
    expect(request({ size: 1 }, group(3))).toMatchObject(refused('minimum size of 2'))
    expect(request({ size: 2 }, group(4))).toMatchObject(refused('already resizing'))
    expect(request({ size: 2 }, { capabilities: CAN_RESTART })).toMatchObject(refused('cannot create or terminate'))
  })

  test('an unreadable cluster is not taken for an empty one', () => {
    expect(request({ size: 3 }, { members: [], machinesKnown: false })).toMatchObject({
      actions: [],
      status: { phase: 'Pending' },
    })
  })

  test('by size, cordoned nodes go first, then outdated ones of the largest zone; protected ones stay', () => {
    const members = [
      aMember('w1', { zone: 'b', node: { cordon: 'foreign' } }),
      aMember('w2', { zone: 'a' }),
      aMember('w3', { zone: 'a', ...upToDate }),
      aMember('w4', { zone: 'a', node: { holdsOperator: true } }),
      aMember('w5', { zone: 'a', node: { doNotDisrupt: true } }),
      aMember('w6', { zone: 'b' }),
    ]
    expect(request({ size: 2 }, { members })).toMatchObject(stores({ scale: { nodes: ['w1', 'w2', 'w3', 'w6'] } }))
    expect(request({ nodes: ['w5'] }, { members })).toMatchObject(refused('do-not-disrupt'))
  })
})

describe('scale-down', () => {
  const scale = { group: 'worker', from: 3, to: 1, nodes: ['w2', 'w3'] }
  const removing = { lock: { scale: { ...scale, removingSince: formatTimestamp(T0) } } }
  const drain = (outcome: DrainFacts['outcome']): MemberOptions => ({
    node: { mark: 'boot-1', cordon: 'ours' },
    drain: { outcome, message: 'budget web' },
  })
  const drained = drain('Drained')

  function pass(w2: MemberOptions, w3: MemberOptions, options: HeldOptions = {}, now = T0) {
    const observed = heldNodes([aMember('w1'), aMember('w2', w2), aMember('w3', w3)], {
      ...options,
      batch: scale.nodes.map((name) => ({ name, bootId: 'boot-1', machineId: `m-${name}` })),
      lock: { type: 'Scale', wanted: [], scale, ...options.lock },
      operation: { type: 'Scale', size: 1, ...options.operation },
    })
    return planNodeOperation(observed, now)
  }

  test('cordons all before it drains any, and drains all before it removes any', () => {
    expect(pass(drain('InProgress'), { node: { mark: 'boot-1' } }).actions).toMatchObject([
      { kind: 'CordonNode', node: 'w3' },
    ])
    expect(pass(drained, { node: { cordon: 'foreign' } }).actions).toMatchObject([{ kind: 'DrainNode', node: 'w3' }])
    expect(pass(drained, drained)).toMatchObject(stores(removing.lock))
  })

  test('a drain that fails, is skipped or runs out of time fails it and names the node', () => {
    expect(pass(drained, drain('Failed'))).toMatchObject(failsW3('drain: budget web'))
    expect(pass(drained, drain('Skipped'))).toMatchObject(failsW3('drain: budget web'))
    expect(pass(drained, drain('InProgress'), {}, LATE)).toMatchObject(failsW3('not done within'))
  })

  test('then it uncordons what it cordoned, even a node that has rebooted', () => {
    const lock = { outcome: { phase: 'Failed' as const, reason: 'DrainFailed', message: '' } }
    const rebooted = { node: { ...drained.node, bootId: 'boot-2' } }
    for (const w2 of [drained, rebooted])
      expect(pass(w2, { node: { cordon: 'foreign' } }, { lock }).actions).toMatchObject([
        { kind: 'ReleaseNode', node: 'w2', uncordon: true },
      ])
  })

  test('a freeze keeps the removal from starting', () => {
    expect(pass(drained, drained, { spec: { policy: { freeze: { reason: 'sale' } } } })).toMatchObject({
      ...stores({ batch: { paused: true } }),
      status: { phase: 'Frozen' },
    })
  })

  test('neither the deadline nor a cancellation cuts the removal short', () => {
    const both = [{ kind: 'TerminateMachine' }, { kind: 'TerminateMachine' }]
    expect(pass(drained, drained, removing, LATE).actions).toMatchObject(both)
    expect(pass(drained, drained, { ...removing, operation: { cancel: true } }).actions).toMatchObject(both)
  })

  test('an overdue removal says so and can be cancelled', () => {
    const stuck = { ...drained, machine: { state: 'Terminating' as const } }
    expect(pass(stuck, stuck, removing, LATE).status.nodes?.[0]?.message).toContain('cancel the operation')
    expect(pass(stuck, stuck, { ...removing, operation: { cancel: true } }, LATE)).toMatchObject(
      failsW3('is terminating'),
    )
  })
})

describe('scale-up', () => {
  const scale = {
    group: 'worker',
    from: 3,
    to: 5,
    nodes: ['w4', 'w5'],
    settings: { offering: 'large' },
    creatingSince: formatTimestamp(T0),
  }
  const existing = [
    aMember('c1', { node: { kubeletVersion: 'v1.34.3' } }),
    ...['a', 'a', 'b'].map((zone, at) => aMember(`w${at + 1}`, { zone })),
  ]
  const pass = (added: readonly ClusterNode[], progress: object = {}, now = T0) =>
    planNodeOperation(
      heldNodes([...existing, ...added], {
        lock: { type: 'Scale', wanted: [], scale: { ...scale, ...progress } },
        operation: { type: 'Scale', size: 5 },
      }),
      now,
    )

  test('creates machines with the stored settings and the version of the control plane, smallest zone first', () => {
    const machine = { settings: { offering: 'large', rootDiskSizeGB: 20 }, kubernetesVersion: 'v1.34.3' }
    expect(pass([]).actions).toMatchObject([
      { machine: { ...machine, name: 'w4', zone: 'b' } },
      { machine: { ...machine, name: 'w5', zone: 'a' } },
    ])
  })

  test('at the deadline it terminates only machines that were never Ready', () => {
    const added = [aMember('w4', { node: { ready: false } }), aMember('w5', { node: null })]
    const aborted = {
      reason: 'NodeTimeout',
      message: 'not Ready within 1800s (spec.nodeTimeout): w5 (its Node has not registered)',
    }
    expect(pass(added, { joined: ['w4'] }, LATE)).toMatchObject(stores({ scale: { aborted } }))
    expect(pass(added, { joined: ['w4'], aborted }).actions).toMatchObject([{ kind: 'TerminateMachine', node: 'w5' }])
  })

  test('a second cancel still terminates what did not join, but does not wait for that', () => {
    const progress = { ...scale, aborted: { reason: 'Cancelled', message: 'cancelled' } }
    const plan = (state: 'Running' | 'Terminating', stopWaiting: boolean) =>
      planNodeOperation(
        heldNodes([...existing, aMember('w4', { node: null, machine: { state } })], {
          lock: { type: 'Scale', wanted: [], scale: { ...progress, removingSince: formatTimestamp(T0) } },
          operation: { type: 'Scale', size: 5, cancel: true, stopWaiting },
        }),
        T0,
      )
    expect(plan('Running', true).actions).toMatchObject([{ kind: 'TerminateMachine', node: 'w4' }])
    expect(plan('Terminating', false).actions).toEqual([])
    expect(plan('Terminating', true)).toMatchObject(
      stores({ outcome: { phase: 'Failed', message: expect.stringContaining('could not clean up: w4') } }),
    )
  })
})

test('a Scale settles what a rotation left open in its own group only', () => {
  const replacements = ['worker', 'control'].map((group) => ({
    name: `new-${group}`,
    replaces: `old-${group}`,
    group,
    settings: {},
  }))
  const scale = { group: 'worker', from: 3, to: 3, nodes: [] }
  expect(request({ size: 3 }, { cluster: aManagedCluster({}, { state: 'Running', replacements }) })).toMatchObject(
    stores({ scale }),
  )

  const held = heldNodes(MEMBERS, { lock: { type: 'Scale', wanted: [], scale } })
  const cluster = aManagedCluster({}, { ...held.cluster.status, replacements })
  const operation = aNodeOperation({ type: 'Scale', size: 3 }, { status: { phase: 'Succeeded' } })
  expect(planNodeOperation({ ...held, cluster, operation }, T0).actions).toMatchObject([
    { status: { replacements: [{ group: 'control' }] } },
  ])
})
