import { describe, expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import {
  aMember,
  aNodeOperation,
  CAN_RESTART,
  type HeldOptions,
  heldNodes,
  observedNodes,
  upToDate,
} from '../../../../test/support/fixtures/node-builders.ts'
import {
  boundVolume,
  localVolume,
  placementNode,
  placementPod,
  requiring,
  schedulingFacts,
} from '../../../../test/support/fixtures/placement.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { NodeOperationSpec } from '../../../api/v1alpha1/node-operation.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { pickBatch, workOf } from '../batches/pick-batch.ts'
import { preflight } from '../batches/preflight.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import { lastAction } from '../run/release.ts'
import { runFacts } from '../state/run-facts.ts'
import { roomProblem } from './room.ts'
import { workloadOf } from './workload.ts'

const HOST = 'kubernetes.io/hostname'
const REPLACE = { strategy: 'Replace' } as const
const NOW = formatTimestamp(T0)
const workers = ['w1', 'w2', 'w3'].map((name) => aMember(name))
const taken = (name: string, outcome: 'InProgress' | 'Drained') =>
  aMember(name, { node: { cordon: 'ours', mark: 'boot-1' }, drain: { outcome, message: '' } })
const drained = [taken('w1', 'Drained'), ...workers.slice(1)]

function withPods(observed: NodesObserved, objects: Partial<SchedulingFacts>): NodesObserved {
  const nodes = observed.members.map(({ name, node }) =>
    placementNode(name, { unschedulable: node?.cordon !== 'none' }),
  )
  const scheduling = schedulingFacts({ nodes, ...objects })
  const members = observed.members.map((member) => ({
    ...member,
    workload: workloadOf(
      observed.cluster.spec,
      scheduling.pods.filter(({ spec }) => spec?.nodeName === member.name),
    ),
  }))
  return { ...observed, members, scheduling, capabilities: { ...CAN_RESTART, replace: true } }
}

const held = (objects: Partial<SchedulingFacts>, options: HeldOptions = {}, members: ClusterNode[] = workers) =>
  withPods(heldNodes(members, options), objects)

function nextBatch(observed: NodesObserved) {
  const facts = runFacts(observed, observed.cluster.status!.operation!, T0)
  const work = workOf(facts)
  const { members = [] } = pickBatch(facts, work) ?? {}
  const problems = preflight(facts, members)
  return {
    nodes: members.map(({ name }) => name),
    leftOut: work.leftOut,
    problems,
    reasons: problems.map(({ reason }) => reason),
  }
}

function pass(observed: NodesObserved, now = T0) {
  const { actions, status } = planNodeOperation(observed, now)
  const lock = actions.find((action) => action.kind === 'SetCluster')?.status.operation
  return { kinds: actions.map(({ kind }) => kind), lock, message: status.message }
}

const scale = (objects: Partial<SchedulingFacts>, spec: Partial<NodeOperationSpec>) =>
  pass(withPods(observedNodes(workers, { operation: aNodeOperation({ type: 'Scale', ...spec }) }), objects))

const removing = (more: object = {}, operation: Partial<NodeOperationSpec> = {}): HeldOptions => ({
  batch: [{ name: 'w1', bootId: 'boot-1', machineId: 'm-w1' }],
  operation: { type: 'Scale', nodes: ['w1'], ...operation },
  lock: {
    type: 'Scale',
    evicted: [{ uid: 'app' }],
    scale: { group: 'worker', from: 3, to: 2, nodes: ['w1'], ...more },
  },
})

describe('room for evicted pods', () => {
  const pinned = { pods: [placementPod('app', 'w1', { nodeSelector: { [HOST]: 'w1' } })] }
  const full = { pods: workers.map(({ name }) => placementPod(`big-${name}`, name, { cpu: '3' })) }

  test.each([
    ['a pinned pod waits for its restart', pinned, {}, []],
    ['a pinned pod has no place after a replacement', pinned, REPLACE, ['NoRoom']],
    ['a forced drain is no override', pinned, { ...REPLACE, drainTimeout: '1s' }, ['NoRoom']],
    ['allowNoRoom is', pinned, { ...REPLACE, overrides: { allowNoRoom: true } }, []],
    ['a surge machine is room', full, REPLACE, []],
    ['a pod waits for the successor without surge', full, { ...REPLACE, maxSurge: 0 }, []],
  ])('%s', (_title, objects, operation, reasons) => {
    const onlyW1 = { ...operation, selector: { names: ['w1'] } }
    expect(nextBatch(held(objects, { operation: onlyW1 }))).toMatchObject({ nodes: ['w1'], reasons })
  })

  test.each([
    ['has not launched a node yet', undefined, []],
    ['launches nodes with the label', { disk: 'ssd' }, []],
    ['launches nodes without the label', {}, ['NoRoom']],
  ])('a pod that needs a label of its node, in a scaling group that %s', (_title, launchedWith, reasons) => {
    const labels = { disk: 'ssd' }
    const launched = aMember('w2', { ...upToDate, node: { createdAt: NOW, labels: launchedWith ?? {} } })
    const members = [aMember('w1', { node: { labels } }), launchedWith ? launched : aMember('w2'), aMember('w3')]
    const nodes = [placementNode('w1', { labels }), placementNode('w2'), placementNode('w3')]
    const pods = [placementPod('app', 'w1', { nodeSelector: labels })]
    const options = { operation: { ...REPLACE, maxSurge: 0 }, lock: { startedAt: NOW } }
    const observed = held({ nodes, pods }, options, members)
    const inGroup = { ...observed, capabilities: { ...observed.capabilities, scalingGroups: true } }
    const facts = runFacts(inGroup, observed.cluster.status!.operation!, T0)
    expect([roomProblem(facts, [members[0]!])?.reason ?? []].flat()).toEqual(reasons)
  })

  test('a scale-down has no exception', () => {
    const { batch: _none, ...options } = removing()
    expect(pass(held(full, options)).message).toMatch(/default\/big-w1 of w1 would have no place.*Insufficient cpu/)
  })

  test('a batch goes on without the node whose pods do not fit', () => {
    expect(nextBatch(held(pinned, { operation: { ...REPLACE, maxSurge: 2 } }))).toMatchObject({
      nodes: ['w2', 'w3'],
      reasons: [],
    })
  })

  test('a node is left out while a pod on it asks not to be disrupted', () => {
    const objects = { pods: [placementPod('job', 'w1', { annotations: { 'karpenter.sh/do-not-disrupt': 'true' } })] }
    expect(nextBatch(held(objects)).leftOut).toMatchObject([
      { name: 'w1', message: expect.stringContaining('default/job') },
    ])
    expect(scale(objects, { nodes: ['w1'] }).message).toContain('w1 runs pods that are annotated do-not-disrupt')
  })
})

describe('evicted pods', () => {
  const pending = { pods: [placementPod('app', undefined)] }
  const lock = { evicted: [{ uid: 'app' }] }

  test('have their controllers stored before the eviction, with the pods that were pending already', () => {
    const pods = [placementPod('app-1', 'w1', { owner: 'app' }), placementPod('app-2', undefined, { owner: 'app' })]
    const members = [taken('w1', 'InProgress'), ...workers.slice(1)]
    const first = pass(held({ pods }, { batch: ['w1'] }, members))
    expect(first).toMatchObject({ kinds: ['SetCluster'], lock: { evicted: [{ uid: 'app', pending: 1 }] } })
    expect(pass(held({ pods }, { batch: ['w1'], lock: first.lock! }, members)).kinds).toEqual(['DrainNode'])
  })

  test.each([
    ['hold the next batch', { lock }, ['PodsPending']],
    ['unless they were pending before', { lock: { evicted: [{ uid: 'app', pending: 1 }] } }, []],
    ['or belong to another controller', { lock: { evicted: [{ uid: 'other' }] } }, []],
    ['or the operation allows it', { lock, operation: { overrides: { allowPendingPods: true } } }, []],
  ])('%s', (_title, options, reasons) => {
    expect(nextBatch(held(pending, options)).reasons).toEqual(reasons)
  })

  const waitingFor = (reason: string) => ({
    pods: [{ ...placementPod('app', 'w2'), status: { containerStatuses: [{ state: { waiting: { reason } } }] } }],
  })

  test.each([
    ['that crash hold the next batch', 'CrashLoopBackOff', { lock }, ['PodsFailing']],
    ['as do those whose image cannot be pulled', 'ImagePullBackOff', { lock }, ['PodsFailing']],
    ['but not those that are starting', 'ContainerCreating', { lock }, []],
    ['or were broken before', 'CrashLoopBackOff', { lock: { evicted: [{ uid: 'app', unready: 1 }] } }, []],
    ['or are allowed to', 'CrashLoopBackOff', { lock, operation: { overrides: { allowPendingPods: true } } }, []],
  ])('%s', (_title, reason, options, reasons) => {
    expect(nextBatch(held(waitingFor(reason), options)).reasons).toEqual(reasons)
  })

  const exited = (exitCode: number) => ({ terminated: { exitCode } })
  test.each([
    ['that have just crashed hold the next batch', { state: exited(1) }, ['PodsFailing']],
    ['as do those that run again after a crash', { state: { running: {} }, lastState: exited(137) }, ['PodsFailing']],
    ['but not a container that has recovered', { ready: true, lastState: exited(1) }, []],
    ['or an init container that has succeeded since', { state: exited(0), lastState: exited(1) }, []],
  ])('%s', (_title, container, reasons) => {
    const pods = [{ ...placementPod('app', 'w2'), status: { containerStatuses: [container] } }]
    expect(nextBatch(held({ pods }, { lock })).reasons).toEqual(reasons)
  })

  test.each([
    ['that are Ready for a moment between two crashes hold the next batch', 1, 5_000, ['PodsFailing']],
    ['until they have run for half a minute', 1, 30_000, []],
    ['but not if they only went down with their node', 255, 5_000, []],
  ])('%s', (_title, exitCode, ranMs, reasons) => {
    const state = { running: { startedAt: new Date(T0 - ranMs).toISOString() } }
    const containerStatuses = [{ ready: true, state, lastState: exited(exitCode) }]
    const status = { conditions: [{ type: 'Ready', status: 'True' }], containerStatuses }
    expect(nextBatch(held({ pods: [{ ...placementPod('app', 'w2'), status }] }, { lock })).reasons).toEqual(reasons)
  })

  test('that crash keep the operation from succeeding', () => {
    const options = { lock: { ...lock, holdSince: NOW } }
    const observed = held(waitingFor('CrashLoopBackOff'), options, [aMember('w2', upToDate)])
    expect(pass(observed, T0 + 1_800_000).lock?.outcome).toMatchObject({ phase: 'Failed', reason: 'PodsFailing' })
  })

  test('record those that were not Ready before the eviction', () => {
    const pods = [placementPod('app-1', 'w1', { owner: 'app' }), ...waitingFor('CrashLoopBackOff').pods]
    const members = [taken('w1', 'InProgress'), ...workers.slice(1)]
    expect(pass(held({ pods }, { batch: ['w1'] }, members)).lock?.evicted).toEqual([
      { uid: 'app', unready: 1, placed: 2 },
    ])
  })

  test('fail a restart after nodeTimeout, also after its last batch, with the reason of the scheduler', () => {
    const observed = held(pending, { lock: { ...lock, holdSince: NOW } }, [aMember('w1', upToDate)])
    expect(pass(observed, T0 + 1_800_000).lock?.outcome).toEqual({
      phase: 'Failed',
      reason: 'PodsPending',
      message: 'blocked for 1800s (spec.nodeTimeout): evicted pods have no node: default/app (no room)',
    })
  })

  test('keep a scale-down from terminating', () => {
    expect(pass(held(pending, removing(), drained))).toMatchObject({
      kinds: [],
      message: expect.stringContaining('default/app'),
    })
    expect(pass(held({}, removing(), drained)).lock?.scale?.removingSince).toBe(NOW)
  })

  test.each([
    ['workloads', pending, {}, false],
    ['http', pending, {}, false],
    ['nodesReady', pending, {}, true],
    ['http', {}, {}, true],
    ['http', {}, { overrides: { skipHealthChecks: ['check'] } }, false],
  ] as const)('and a failing %s check: case %#', (type, objects, operation, pauses) => {
    const options = { batch: ['w1'], lock, operation, spec: { healthChecks: [{ name: 'check', type }] } }
    const { batch } = pass(held(objects, options as HeldOptions, drained)).lock!
    expect([batch?.paused ?? false, batch?.nodes[0]?.stopRequestedAt === undefined]).toEqual([pauses, pauses])
  })

  test('a batch that runs out of time in a pause names the check', () => {
    const observed = held({}, { batch: ['w1'], spec: { healthChecks: [{ name: 'p99', type: 'http' }] } }, drained)
    expect(pass(observed, T0 + 1_800_000).lock?.batch?.nodes[0]?.failed).toMatchObject({
      reason: 'HealthCheckFailing',
      message: expect.stringMatching(/^paused: health check p99.*not done within/),
    })
  })
})

test('an earlier failure stays in lastError, and does not hide what this operation left out', () => {
  const observed = held({}, {}, [aMember('w1', { node: { doNotDisrupt: true } }), aMember('w2', upToDate)])
  const status = { ...observed.cluster.status, failedNodes: ['w1'], lastError: 'NodeTimeout: w1' }
  const facts = runFacts({ ...observed, cluster: { ...observed.cluster, status } }, status.operation!, T0)
  expect(lastAction(facts, { phase: 'Succeeded', reason: 'Succeeded', message: '' })).toMatchObject({
    status: { lastError: expect.stringMatching(/^Skipped: w1: .*Earlier: NodeTimeout: w1$/) },
  })
})

describe('local data', () => {
  const data = { volumes: [localVolume('pv-1', 'w1', 'data')], pods: [placementPod('db', 'w1', { claim: 'data' })] }
  const NAMES = 'holds the only copy of volume pv-1 (claim default/data, pod default/db)'

  test('leaves its node out of a rotation, and not out of a restart', () => {
    const { nodes, leftOut } = nextBatch(held(data, { operation: REPLACE }))
    expect([nodes, leftOut[0]?.message]).toEqual([['w2'], expect.stringContaining(NAMES)])
    expect(nextBatch(held(data))).toMatchObject({ nodes: ['w1'], reasons: [] })
  })

  test('is given up only by its name, and then its pod needs no place', () => {
    const discarding = (name: string) =>
      nextBatch(held(data, { operation: { ...REPLACE, overrides: { discardVolumes: [name] } } }))
    expect(discarding('pv-1')).toMatchObject({ nodes: ['w1'], reasons: [] })
    expect(discarding('pv-2').nodes).toEqual(['w2'])
  })

  test('refuses a scale-down by name, and steers one by size', () => {
    expect(scale(data, { nodes: ['w1'] }).message).toContain(NAMES)
    expect(scale({ volumes: [localVolume('pv-3', 'w3', 'data')] }, { size: 2 }).lock?.scale?.nodes).toEqual(['w2'])
  })

  test('that appears after the drain still stops a scale-down', () => {
    const options = removing({ removingSince: NOW })
    expect(pass(held({}, options, drained)).kinds).toEqual(['TerminateMachine'])
    expect(pass(held({ volumes: data.volumes }, options, drained)).lock?.batch?.nodes).toMatchObject([
      { failed: { reason: 'LocalData' } },
    ])
  })

  test('is not lost by taking both of its replicas in one batch', () => {
    const volumes = [
      boundVolume('pv', 'data', {
        csi: { driver: 'd', volumeHandle: 'h' },
        nodeAffinity: { required: requiring(HOST, 'w1', 'w2') },
      }),
    ]
    expect(nextBatch(held({ volumes }, { operation: { ...REPLACE, maxSurge: 2 } }))).toMatchObject({
      nodes: ['w1'],
      reasons: [],
    })
  })

  test('is assumed while the volumes cannot be listed', () => {
    const unreadable = [{ resource: 'persistentvolumes', forbidden: true, message: 'list is forbidden' }]
    const blind = { volumes: undefined, unreadable }
    expect(nextBatch(held(blind, { operation: REPLACE })).problems[0]?.message).toContain('list is forbidden')
    expect(pass(held(blind, removing({ removingSince: NOW }), drained)).kinds).toEqual([])
    expect(nextBatch(held(blind)).reasons).toEqual([])
  })
})
