/** Irreversible steps of a rotation when providers, people and health get in between. */
import { expect, test } from 'vitest'
import { MINUTE, T0 } from '../../../../test/support/fixtures/builders.ts'
import {
  aMember,
  CAN_RESTART,
  type HeldOptions,
  healthyEtcd,
  heldNodes,
  upToDate,
} from '../../../../test/support/fixtures/node-builders.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import type { Batch, ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'

const AT = formatTimestamp(T0)
const labelled = (value: string) => ({
  labels: { [Label.rotation]: value },
  taints: [{ key: Label.rotation, effect: 'PreferNoSchedule' }],
})
const held = (value: string) => ({ ...labelled(value), cordon: 'ours' as const, mark: 'boot-1' })
const old = (name: string, node = {}) => aMember(name, { node: { ...labelled('old'), ...node } })
const updated = (name: string) => aMember(name, { ...upToDate, node: { labels: { [Label.rotation]: 'updated' } } })
const batchOf = (name: string, batch: Partial<Batch> = {}, entry = {}) => ({
  batch: {
    startedAt: AT,
    group: 'worker',
    outdated: 2,
    nodes: [{ name, bootId: 'boot-1', machineId: `m-${name}`, ...entry }],
    ...batch,
  },
})
const drain = { outcome: 'Drained', message: '' } as const

function rotating(members: ClusterNode[], options: HeldOptions = {}, status: ManagedClusterStatus = {}): NodesObserved {
  const capabilities = {
    ...CAN_RESTART,
    replace: true,
    etcdMembership: true,
    scalingGroups: options.over?.scalingGroups !== undefined,
  }
  const observed = heldNodes(members, {
    ...options,
    operation: { strategy: 'Replace', ...options.operation },
    over: { capabilities, ...options.over },
  })
  Object.assign(observed.cluster.status!, status)
  return observed
}

/** Stores status writes in `observed`, up to the first plan that does something else. */
function settle(observed: NodesObserved, now = T0): ReturnType<typeof planNodeOperation> {
  const plan = planNodeOperation(observed, now)
  const [action] = plan.actions
  if (action?.kind !== 'SetCluster') return plan
  observed.cluster.status = action.status
  return settle(observed, now)
}

test.each([{ surge: true }, { surge: true, drainStartedAt: AT }, {}])(
  'a pause for health is not drain time: %o',
  (batch) => {
    const members = (ready: boolean) => [aMember('w1', { node: held('draining') }), old('w2', { ready }), updated('w3')]
    const observed = rotating(members(false), { lock: batchOf('w1', batch), operation: { drainTimeout: '5m' } })
    expect(settle(observed).actions).toEqual([])
    const later = T0 + 6 * MINUTE
    expect(settle({ ...observed, members: members(true) }, later).actions).toMatchObject([
      { kind: 'DrainNode', startedAt: later },
    ])
  },
)

test.each([
  ['c2', []],
  ['c1', [{ kind: 'RemoveEtcdMember' }]],
])('a machine reported stopped leaves etcd only if quorum holds (unhealthy: %s)', (unhealthy, actions) => {
  const members = [aMember('c1', { machine: { state: 'Stopped' }, node: held('drained'), drain }), old('c2'), old('c3')]
  const etcd = {
    ready: true,
    members: healthyEtcd(members).members.map((one) => ({ ...one, healthy: one.name !== unhealthy })),
  }
  expect(
    settle(rotating(members, { lock: batchOf('c1', { group: 'control' }), over: { etcd } })).actions,
  ).toMatchObject(actions)
})

test('a running machine that matches no Node is named, not terminated', () => {
  const { status } = settle(rotating([aMember('w1', { node: null }), updated('w2')]))
  expect(status).toMatchObject({ phase: 'Failed', message: expect.stringContaining('matches no Node') })
})

test('do-not-disrupt saves a node that is already drained', () => {
  const members = [aMember('w1', { node: { ...held('drained'), doNotDisrupt: true }, drain }), updated('w2')]
  expect(settle(rotating(members, { lock: batchOf('w1') })).actions).toMatchObject([
    { kind: 'ReleaseNode', uncordon: true },
  ])
})

test.each([
  [MINUTE, []],
  [30 * MINUTE, [{ kind: 'TerminateMachine', node: 'w3' }]],
])("the autoscaler's machine gets nodeTimeout to join (age %i ms)", (age, actions) => {
  const booting = aMember('w3', { machine: { ...upToDate.machine, state: 'Creating', createdAt: T0 }, node: null })
  const over = { scalingGroups: [{ name: 'worker', size: 3, settings: { offering: 'v2' } }] }
  const surges = [{ group: 'worker', size: 2, peak: 2, startedAt: AT }]
  expect(settle(rotating([old('w1'), updated('w2'), booting], { over }, { surges }), T0 + age).actions).toMatchObject(
    actions,
  )
})

test.each(['Rollout', 'Scale'] as const)(
  '%s keeps the Ready Node of an unlisted machine until its termination is accepted',
  (type) => {
    const members = [aMember('w1', { machine: null, node: held('drained') }), updated('w2')]
    const scale = type === 'Scale' && { scale: { group: 'worker', from: 2, to: 1, nodes: ['w1'], removingSince: AT } }
    const lock = { type, ...scale, ...batchOf('w1', {}, { terminateRequestedAt: AT }) }
    const kinds = (accepted: string[]) =>
      settle(
        rotating(members, { lock, operation: { type }, over: { acceptedTerminations: new Set(accepted) } }),
      ).actions.map(({ kind }) => kind)
    expect(kinds([])).toEqual(['TerminateMachine'])
    expect(kinds(['m-w1'])).toContain('DeleteNode')
  },
)

test('a replacement does not inherit a disk size of 0', () => {
  const observed = rotating([
    aMember('w1', { machine: { settings: { offering: 'v1', rootDiskSizeGB: 0 } }, node: labelled('old') }),
    updated('w2'),
  ])
  settle(observed)
  expect(observed.cluster.status?.replacements?.map(({ settings }) => settings)).toEqual([{ offering: 'v1' }])
})
