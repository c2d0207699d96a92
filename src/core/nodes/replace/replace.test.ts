/** Single decisions of a rotation. Whole runs are explored in test/integration/explore/rotation.test.ts. */

import { describe, expect, test } from 'vitest'
import { MINUTE, T0 } from '../../../../test/support/fixtures/builders.ts'
import type { HeldOptions, MemberOptions } from '../../../../test/support/fixtures/node-builders.ts'
import {
  aManagedCluster,
  aMember,
  aNodeOperation,
  CAN_RESTART,
  healthyEtcd,
  heldNodes,
  observedNodes,
  upToDate,
} from '../../../../test/support/fixtures/node-builders.ts'
import { placementNode, placementPod, schedulingFacts } from '../../../../test/support/fixtures/placement.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { atOnce } from '../../../base/steps.ts'
import type { BlockCause } from '../../drain/model.ts'
import type { NodeOperationPlan } from '../cluster/plan-node-operation.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import { workloadOf } from '../limits/workload.ts'
import type { ClusterNode, DrainFacts, NodesObserved, WorkloadFacts } from '../model.ts'
import { planRollout } from '../preview/rollout-plan.ts'
import type { RolloutPlan, RolloutRequest } from '../state/cluster-insight.ts'

const CAN_REPLACE = { ...CAN_RESTART, replace: true, etcdMembership: true }
const IDLE = { longJobs: [], tier: 0, stateful: false }
const TAINTED = { labels: { [Label.rotation]: 'old' }, taints: [{ key: Label.rotation, effect: 'PreferNoSchedule' }] }

const old = (name: string, workload: Partial<WorkloadFacts> = {}, over: MemberOptions = {}): ClusterNode => ({
  ...aMember(name, { ...over, node: { ...TAINTED, ...over.node } }),
  workload: { ...IDLE, ...workload },
})

const rotating = (members: readonly ClusterNode[], options: HeldOptions = {}): NodesObserved =>
  heldNodes(members, {
    ...options,
    operation: { strategy: 'Replace', ...options.operation },
    over: { capabilities: CAN_REPLACE, ...options.over },
  })

const pass = (members: readonly ClusterNode[], options: HeldOptions = {}, now = T0) =>
  planNodeOperation(rotating(members, options), now)

const stored = ({ actions: [action] }: NodeOperationPlan) =>
  action?.kind === 'SetCluster' ? action.status.operation : undefined

function preview(
  members: readonly ClusterNode[],
  request: RolloutRequest = {},
  { spec, over }: HeldOptions = {},
): RolloutPlan {
  const observed = observedNodes(members, { cluster: aManagedCluster(spec), capabilities: CAN_REPLACE, ...over })
  return atOnce(
    planRollout({ ...observed, operations: [], problems: new Map() }, { strategy: 'Replace', ...request }, T0),
  )
}

const order = (...args: Parameters<typeof preview>): string =>
  preview(...args)
    .batches.map(({ nodes }) => nodes.map(({ name }) => name).join('+'))
    .join(' ')

const workers = ['w1', 'w2', 'w3'].map((name) => old(name))
const control = ['c1', 'c2', 'c3'].map((name) => old(name))

describe('what is replaced', () => {
  const current = (name: string, image: string, kubeletVersion: string, createdAt: number) =>
    aMember(name, { machine: { settings: { image }, createdAt }, node: { kubeletVersion } })
  const mixed = [
    current('w1', 'a', 'v1.31.0', T0),
    current('w2', 'b', 'v1.30.9', T0),
    current('w3', 'b', 'v1.31.0', T0 - MINUTE),
  ]

  test.for<[string, RolloutRequest, string]>([
    ['image', { settings: { worker: { image: 'b' } } }, 'w1'],
    ['version', { version: '1.31.0' }, 'w2'],
    ['age, never counting from the future', { createdBefore: formatTimestamp(T0 + MINUTE) }, 'w3'],
  ])('by %s', ([, request, expected]) => expect(order(mixed, request)).toBe(expected))

  test('a machine without a known image is not taken for up to date', () => {
    expect(order([aMember('w1', upToDate)], { settings: { worker: { image: 'b' } } })).toBe('w1')
  })

  test('the plan of a restart points out outdated images', () => {
    const { notes } = preview(mixed, { strategy: 'Restart', settings: { worker: { image: 'b' } } })
    expect(notes[0]?.message).toContain('1 node has an outdated image')
  })

  test('an image that was set on the scaling group beforehand is the target', () => {
    expect(order(mixed, {}, { over: { scalingGroups: [{ name: 'worker', size: 3, settings: { image: 'a' } }] } })).toBe(
      'w2 w3',
    )
  })

  test('a version ahead of the control plane is refused', () => {
    const { refused } = preview([...mixed, current('c1', 'a', 'v1.30.0', T0)], { version: '1.31.0' })
    expect(refused?.message).toContain('upgrade the control plane first')
  })

  test('etcd hosts are left out if the provider cannot remove their members', () => {
    const plan = preview(
      [...control, ...workers],
      {},
      { over: { capabilities: { ...CAN_REPLACE, etcdMembership: false } } },
    )
    expect(plan.leftOut.map(({ node }) => node)).toEqual(['c1', 'c2', 'c3'])
    expect(plan.totalNodes).toBe(3)
  })

  test('a rotation that can replace none of its nodes fails', () => {
    const over = { capabilities: { ...CAN_REPLACE, etcdMembership: false } }
    expect(stored(pass(control, { over }))?.outcome).toMatchObject({ phase: 'Failed', reason: 'Unsupported' })
  })

  test("a replacement inherits its predecessor's zone, version and other settings", () => {
    const observed = rotating([old('w1', {}, { zone: 'b', machine: { kubernetesVersion: 'v1.31.2' } })])
    const [claim] = planNodeOperation(observed, T0).actions.filter((action) => action.kind === 'SetCluster')
    const { actions } = planNodeOperation({ ...observed, cluster: { ...observed.cluster, status: claim!.status } }, T0)
    expect(actions).toMatchObject([
      { machine: { zone: 'b', kubernetesVersion: 'v1.31.2', settings: { offering: 'v2', rootDiskSizeGB: 20 } } },
    ])
  })

  test('the counts are kept while the machines cannot be read', () => {
    const operation = aNodeOperation({ strategy: 'Replace' }, { status: pass(workers).status })
    expect(pass([], { over: { operation, machinesKnown: false } }).status.counts?.total).toBe(3)
  })

  test.for([
    ['waits', []],
    ['is being removed', [{ name: 'w4', machineId: 'm-w4', surplus: true }]],
  ] as const)('a failed replacement that %s counts as one node with its predecessor', ([, batch]) => {
    const failed = old('w4', {}, { node: { ready: false } })
    const observed = rotating([...workers, failed], batch.length > 0 ? { batch } : {})
    const replacements = [{ name: 'w4', replaces: 'w1', group: 'worker', settings: {} }]
    const cluster = { ...observed.cluster, status: { ...observed.cluster.status, replacements } }
    expect(planNodeOperation({ ...observed, cluster }, T0).status.counts?.total).toBe(3)
  })

  test('the only worker is replaced with surge, and left out without', () => {
    expect([order([old('w1')]), order([old('w1')], { maxSurge: 0 })]).toEqual(['w1', ''])
  })
})

describe('order', () => {
  test('a canary goes first, then maxSurge nodes at a time, alternating between zones', () => {
    const zoned = [...'aabbcc'].map((zone, index) => old(`w${index + 1}`, {}, { zone }))
    expect(order(zoned, { maxSurge: '50%' }, { spec: { pace: { canary: 'One' } } })).toBe('w1 w3+w5+w2 w4+w6')
  })

  test("surge stays within a scaling group's maximum size", () => {
    const over = { scalingGroups: [{ name: 'worker', size: 3, maxSize: 5, settings: {} }] }
    expect(order(workers, { maxSurge: 3 }, { over })).toBe('w1+w2 w3')
  })

  test("the operator's node goes last and alone, whatever its group", () => {
    const own = old('c1', {}, { node: { holdsOperator: true } })
    expect(order([own, ...control.slice(1), ...workers], { maxSurge: 3 })).toBe('c2 c3 w1+w2+w3 c1')
  })

  test('a node goes with the last service tier that it runs, and a batch holds one tier', () => {
    const { spec } = aManagedCluster({ order: ['tier=batch', 'tier=payments'] })
    const running = (name: string, ...tiers: string[]) =>
      old(
        name,
        workloadOf(
          spec,
          tiers.map((tier) => ({ metadata: { name, uid: name, labels: { tier } } })),
        ),
      )
    expect(order([running('w1', 'payments', 'batch'), running('w2', 'batch'), running('w3')], { maxSurge: 3 })).toBe(
      'w3 w2 w1',
    )
  })

  test('a batch holds one node of each workload with volumes', () => {
    const member = (owner: string, node: string) =>
      placementPod(`${owner}-${node}`, node, { owner, ownerKind: 'StatefulSet', claim: `${owner}-${node}` })
    const nodes = ['w1', 'w2', 'w3']
    const scheduling = schedulingFacts({
      nodes: nodes.map((name) => placementNode(name)),
      pods: [member('db', 'w1'), member('db', 'w2'), member('queue', 'w3')],
    })
    const members = nodes.map((name) => old(name, { stateful: true }))
    expect(order(members, { maxSurge: 3 }, { over: { scheduling } })).toBe('w1+w3 w2')
  })

  test('a node with a long job goes later, and at the deadline at the latest', () => {
    const busy = old('w1', { longJobs: ['ml/train'] })
    expect(order([busy, old('w2')])).toBe('w2 w1')
    expect(pass([busy], {}, T0 + 23 * 60 * MINUTE)).toMatchObject({
      actions: [],
      status: { phase: 'Running', message: expect.stringContaining('ml/train on w1') },
    })
    expect(stored(pass([busy], {}, T0 + 24 * 60 * MINUTE))?.batch?.nodes).toMatchObject([{ name: 'w1' }])
  })

  test('a node whose drain was skipped gets one more turn', () => {
    const skipped = [{ name: 'w1', message: 'blocked' }]
    expect(stored(pass([old('w1')], { lock: { skipped } }))).not.toHaveProperty('skipped')
    expect(stored(pass([old('w1')], { lock: { done: 1, skipped, retriedSkipped: true } }))?.outcome?.phase).toBe(
      'Succeeded',
    )
  })
})

const batch = [{ name: 'w1', machineId: 'm-w1', bootId: 'boot-1' }]
const inBatch = (rotation: string, drain?: DrainFacts): ClusterNode[] => [
  old('w1', {}, { drain, node: { mark: 'boot-1', cordon: 'ours', labels: { [Label.rotation]: rotation } } }),
  aMember('w2', upToDate),
]

describe('a node', () => {
  test('is labelled old or updated, then draining and drained; uninitialized after a cancel', () => {
    const labels = ({ actions }: NodeOperationPlan) =>
      actions.map((action) => action.kind === 'LabelNode' && action.rotation)
    expect(labels(pass([aMember('w1'), aMember('w2', upToDate)]))).toEqual(['old', 'updated'])
    expect(labels(pass(inBatch('old'), { batch }))).toEqual(['draining'])
    expect(labels(pass(inBatch('draining', { outcome: 'Drained', message: '' }), { batch }))).toEqual(['drained'])
    expect(
      labels(pass([old('w1')], { lock: { outcome: { phase: 'Cancelled', reason: 'Cancelled', message: '' } } })),
    ).toEqual(['uninitialized'])
  })

  test('keeps its own taints beside ours, and is cordoned in advance only with cordonAllOld', () => {
    const gpu = { key: 'gpu', effect: 'NoSchedule' }
    expect(pass([aMember('w1', { node: { taints: [gpu] } })]).actions).toMatchObject([
      { taints: [gpu, ...TAINTED.taints] },
    ])
    const members = [old('w1'), old('w2', {}, { node: { cordon: 'foreign' } })]
    expect(pass(members).actions).toMatchObject([{ kind: 'SetCluster' }])
    expect(pass(members, { operation: { cordonAllOld: true } }).actions).toMatchObject([
      { kind: 'CordonNode', node: 'w1' },
    ])
  })

  test('is drained by force after drainTimeout, also one longer than nodeTimeout', () => {
    expect(pass(inBatch('draining'), { batch, operation: { drainTimeout: '1h' } }).actions).toMatchObject([
      { kind: 'DrainNode', deadline: T0 + 90 * MINUTE, overrides: { onTimeout: 'Force', timeoutMs: 60 * MINUTE } },
    ])
  })

  test('shows its step and what it waits for in the status', () => {
    const { status } = pass(inBatch('draining', { outcome: 'InProgress', message: '2 pods to go' }), { batch })
    expect(status).toMatchObject({
      counts: { total: 1, inFlight: 1 },
      nodes: [{ step: 'Draining', message: '2 pods to go' }],
    })
  })

  test.for(['Restart', 'Replace'] as const)('gives up a blocked drain when its %s is cancelled', (strategy) => {
    const skipped = (cause: BlockCause, cancel: boolean) => {
      const members = inBatch('draining', { outcome: 'InProgress', message: 'stuck', blockers: [{ cause }] })
      return stored(pass(members, { batch, operation: { strategy, cancel } }, T0 + MINUTE))?.batch?.nodes[0]?.skipped
    }
    expect(skipped('BudgetExhausted', true)).toContain('stuck')
    expect(skipped('Terminating', true)).toContain('stuck')
    expect(skipped('BudgetExhausted', false)).toBeUndefined()
  })
})

describe('health', () => {
  const spec = {
    healthChecks: [{ name: 'stats', type: 'controlPlane' as const }],
    pace: { consecutive: 2, bakeTime: '5m' },
  }
  const passing = (passes: number) => ({ health: [{ name: 'stats', passes, message: '' }] })

  test('the next batch needs the bake time and consecutive passes of every check', () => {
    const starts = (passes: number, minutes: number) =>
      stored(
        pass(
          workers,
          { spec, over: passing(passes), lock: { lastBatchAt: formatTimestamp(T0) } },
          T0 + minutes * MINUTE,
        ),
      )?.batch !== undefined
    expect([starts(2, 4), starts(1, 5), starts(2, 5)]).toEqual([false, false, true])
  })

  test('a check without data pauses a drain, and holds back success after the last node', () => {
    const paused = stored(pass(inBatch('draining'), { spec, batch }))!
    expect(pass(inBatch('draining'), { spec, lock: paused }).actions).toEqual([])
    expect(pass([aMember('w1', upToDate)], { spec, lock: { batches: 1 } }).status.message).toContain('no data')
  })

  test.for<[string, readonly ClusterNode[], Partial<NodesObserved>]>([
    ['QuorumAtRisk', control, { etcd: { ...healthyEtcd(control), ready: false } }],
    ['NoData', workers, { machinesKnown: false, machinesError: 'rate limit exceeded' }],
    ['PreflightFailed', [...workers, aMember('w4', { ...upToDate, node: { ready: false } })], {}],
  ])('%s starts nothing, and freezes after nodeTimeout', ([reason, members, over]) => {
    const options = { over, lock: { holdSince: formatTimestamp(T0) } }
    expect(pass(members, options, T0 + 29 * MINUTE).actions).toEqual([])
    expect(stored(pass(members, options, T0 + 30 * MINUTE))?.freeze?.reason).toBe(reason)
  })
})
