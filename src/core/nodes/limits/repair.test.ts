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
  stopped,
  upToDate,
} from '../../../../test/support/fixtures/node-builders.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'

const MINUTE = 60_000
const capabilities = { ...CAN_RESTART, replace: true, etcdMembership: true }
const REPLACE = { strategy: 'Replace' } as const
const FAILING = { healthChecks: [{ name: 'nodes', type: 'nodesReady' as const }] }

function down(name: string, minutes: number, options: MemberOptions = {}): ClusterNode {
  const conditions = [{ type: 'Ready', status: 'Unknown', lastTransitionTime: formatTimestamp(T0 - minutes * MINUTE) }]
  return aMember(name, { ...options, node: { ready: false, conditions } })
}

const held = (members: ClusterNode[], options: HeldOptions = {}) =>
  heldNodes(members, { ...options, over: { capabilities, ...options.over } })

const withStatus = (observed: NodesObserved, status: ManagedClusterStatus): NodesObserved => ({
  ...observed,
  cluster: { ...observed.cluster, status: { ...observed.cluster.status, ...status } },
})

/** Labels come before the claim, and are of no interest here. */
function next(observed: NodesObserved, now = T0) {
  const taints = [{ key: Label.rotation, effect: 'PreferNoSchedule' }]
  let { members } = observed
  for (const action of planNodeOperation(observed, now).actions) {
    if (action.kind !== 'LabelNode') continue
    const labelled = {
      labels: { [Label.rotation]: action.rotation ?? '' },
      taints: action.taints.length > 0 ? taints : [],
    }
    members = members.map((one) => (one.name === action.node ? { ...one, node: { ...one.node!, ...labelled } } : one))
  }
  const { actions, status } = planNodeOperation({ ...observed, members }, now)
  const written = actions.find((action) => action.kind === 'SetCluster')?.status
  const { batch, outcome } = written?.operation ?? {}
  return {
    batch: batch?.nodes.map(({ name }) => name),
    entries: batch?.nodes,
    outcome,
    written,
    message: status.message,
  }
}

describe('dead nodes', () => {
  test.each([[{}], [REPLACE]])('go one at a time, past each other and past a failing check: %j', (operation) => {
    const members = [aMember('w1'), down('w2', 10), down('w3', 10)]
    expect(next(held(members, { operation, spec: FAILING })).batch).toEqual(['w2'])
  })

  test('that were down only briefly still wait for each other, until repair.deadAfter', () => {
    const members = [aMember('w1'), down('w2', 9), down('w3', 9)]
    expect(next(held(members, { operation: REPLACE })).message).toBe('waiting: 1 other node is not Ready: w3')
    expect(next(held(members, { operation: REPLACE, spec: { repair: { deadAfter: '5m' } } })).batch).toEqual(['w2'])
  })

  test('are replaced at once when named, even if up to date, and count as progress', () => {
    const members = [aMember('w1', upToDate), down('w2', 0, upToDate), down('w3', 0, upToDate)]
    const { entries } = next(held(members, { operation: { ...REPLACE, selector: { names: ['w3'] } } }))
    expect(entries).toEqual([{ name: 'w3', bootId: 'boot-1', machineId: 'm-w3' }])
  })

  test('return to service if they recover before their termination', () => {
    const members = [aMember('w1', upToDate), aMember('w2', upToDate)]
    const observed = held(members, { operation: REPLACE, batch: [{ name: 'w2', machineId: 'm-w2' }] })
    expect(next(observed).entries).toMatchObject([{ name: 'w2', withdrawn: true }])
  })

  test.each([
    [10, { outcome: 'Failed' }, true],
    [10, { outcome: 'InProgress', blockers: [{ cause: 'BudgetExhausted' }] }, true],
    [10, { outcome: 'InProgress', blockers: [{ cause: 'BudgetExhausted' }, { cause: 'Terminating' }] }, false],
    [9, { outcome: 'InProgress', blockers: [{ cause: 'BudgetExhausted' }] }, false],
  ] as const)('are not held by a drain that is stuck: down for %i min, %j', (minutes, drain, goes) => {
    const member = down('w2', minutes, { drain: { ...drain, message: '' } })
    const cordoned = { ...member, node: { ...member.node!, cordon: 'ours' as const, mark: 'boot-1' } }
    const { entries } = next(held([aMember('w1'), cordoned], { batch: ['w2'] }))
    expect(entries?.[0]?.stopRequestedAt !== undefined).toBe(goes)
  })

  test('are dead at once in a rollback, and not in a rotation to a third image', () => {
    const on = (image: string) => ({ machine: { settings: { image } } })
    const to = (image: string, members: ClusterNode[]) =>
      held(members, {
        operation: REPLACE,
        spec: { nodeGroups: [{ name: 'worker', type: 'worker', settings: { image } }] },
      })
    const { imageChanges = [] } = next(to('v2', [aMember('w1', on('v1')), aMember('w2', on('v1'))])).written!
    const members = [aMember('w1', on('v1')), down('w2', 0, on('v2')), down('w3', 0, on('v2'))]
    expect(next(withStatus(to('v1', members), { imageChanges }))).toMatchObject({
      batch: ['w2'],
      written: { imageChanges },
    })
    expect(next(withStatus(to('v3', members), { imageChanges })).batch).toBeUndefined()
  })

  test('do not override the quorum of etcd, or a freeze', () => {
    const members = [
      aMember('c1'),
      down('c2', 10),
      aMember('c3', { ...stopped, ...upToDate, machine: { state: 'Stopped' } }),
    ]
    const operation = { ...REPLACE, selector: { names: ['c2'] } }
    expect(next(held(members, { operation })).message).toContain('1 of the 2 other etcd members are healthy')
    const over = { freezes: [{ name: 'f', reason: 'holidays' }] }
    expect(next(held([aMember('w1'), down('w2', 10)], { operation: REPLACE, over })).message).toBe('frozen: holidays')
  })

  test.each([
    [2, 9, 'TooManyDead'],
    [2, 10, undefined],
    [1, 3, undefined],
  ])('%i of %i stop an automatic operation: %s', (count, size, reason) => {
    const members = Array.from({ length: size }, (_, at) => (at < count ? down(`w${at}`, 10 - at) : aMember(`w${at}`)))
    const operation = aNodeOperation(REPLACE, { metadata: { labels: { [Label.automatic]: 'true' } } })
    const { outcome, batch } = next({ ...held(members), operation })
    expect([outcome?.reason, batch]).toEqual([reason, reason ? undefined : ['w0']])
  })
})

describe('a worker that is not Ready and is not selected', () => {
  const nodeGroups = ['worker', 'gpu'].map((name) => ({ name, type: 'worker' as const, settings: { offering: 'v2' } }))
  const roll = (unready: ClusterNode, unreadyWorkers: 'BlockAll' | 'CountInGroup') =>
    next(
      held([aMember('w1'), aMember('w2'), aMember('w3'), unready], {
        operation: { groups: ['worker'], maxUnavailable: 2 },
        spec: { nodeGroups, repair: { unreadyWorkers } },
      }),
    )

  test('blocks every group by default', () => {
    expect(roll(down('w9', 10, { group: 'gpu' }), 'BlockAll').message).toContain('not Ready: w9')
  })

  test('counts only against the budget of its group with CountInGroup', () => {
    expect(roll(down('w9', 10, { group: 'gpu' }), 'CountInGroup').batch).toEqual(['w1', 'w2'])
    expect(roll(down('w9', 10, upToDate), 'CountInGroup').batch).toEqual(['w1'])
  })
})

describe('scaling an unhealthy cluster', () => {
  const members = [aMember('w1'), aMember('w2'), down('w3', 0), down('w4', 0)]
  const ask = (spec: Partial<NodeOperationSpec>, status: ManagedClusterStatus = { state: 'Alert' }) =>
    next(
      observedNodes(members, {
        capabilities,
        cluster: aManagedCluster({}, status),
        operation: aNodeOperation({ type: 'Scale', ...spec }),
      }),
    )

  test('removes a dead worker although another is down, and refuses to remove a healthy one', () => {
    const { scale } = ask({ nodes: ['w3'] }).written!.operation!
    const options = {
      operation: { type: 'Scale' as const, nodes: ['w3'] },
      lock: { type: 'Scale' as const, scale: scale! },
    }
    expect(next(held(members, options)).batch).toEqual(['w3'])
    expect(ask({ nodes: ['w1'] }).message).toContain('only workers that are not Ready can be removed, not w1')
  })

  test('adds capacity under a freeze, and says that a frozen operation has to be cancelled first', () => {
    const { operation } = ask({ size: 5 }).written!
    const over = { freezes: [{ name: 'f', reason: 'holidays' }] }
    const scaling = held(members, { operation: { type: 'Scale', size: 5 }, lock: operation!, over })
    expect(next(scaling).written?.operation?.scale?.creatingSince).toBeDefined()
    const freeze = { reason: 'NodeTimeout', message: '', at: formatTimestamp(T0) }
    const { message } = ask({ size: 5 }, { state: 'Updating', operation: { ...operation!, uid: 'other', freeze } })
    expect(message).toContain('it is frozen, so cancel it first with `kobe node cancel prod`')
  })
})

test('the last schedulable worker is left out, and no batch takes all schedulable ones', () => {
  const cordoned = (name: string) => aMember(name, { ...upToDate, node: { cordon: 'foreign' } })
  const members = [cordoned('w1'), cordoned('w2'), aMember('w3')]
  expect(planNodeOperation(held(members), T0).notes[0]?.message).toContain(
    'w3 is left out: the only schedulable worker',
  )
  expect(next(held(members, { operation: { allowLastWorker: true } })).batch).toEqual(['w3'])
  expect(next(held([...members, aMember('w4')], { operation: { maxUnavailable: 2 } })).batch).toEqual(['w3'])
})

test('a node that never booted with its new settings is named until it has', () => {
  const failed = { reason: 'NodeTimeout', message: 'no new boot ID' }
  const entry = { name: 'w1', bootId: 'boot-1', stopRequestedAt: formatTimestamp(T0), failed }
  const members = [aMember('w1', upToDate), aMember('w2', upToDate)]
  const { notRestarted = [] } = next(held(members, { batch: [entry] })).written!
  const again = (on: ClusterNode[]) => planNodeOperation(withStatus(held(on), { notRestarted }), T0)
  expect(again(members).notes[0]?.message).toContain('restart it with `kobe node rollout prod --restart --node w1`')
  expect(again(members).status.message).not.toContain('up to date')
  expect(again([aMember('w1', { ...upToDate, node: { bootId: 'boot-2' } })]).status.message).toBe(
    'every node was up to date',
  )
})

test('groups narrow an operation, and a misspelt group or check is refused', () => {
  const members = ['c1', 'c2', 'c3', 'w1', 'w2'].map((name) => aMember(name))
  expect(next(held(members, { operation: { groups: ['worker'] } })).batch).toEqual(['w1'])
  const refusal = (spec: Partial<NodeOperationSpec>) =>
    next(observedNodes(members, { operation: aNodeOperation(spec) })).message
  expect(refusal({ groups: ['wrokers'] })).toContain('there is no group or node type wrokers')
  expect(refusal({ groups: ['worker'], selector: { names: ['c1'] } })).toContain('no node of worker matches')
  expect(refusal({ overrides: { skipHealthChecks: ['p99'] } })).toContain('there is no health check p99')
})
