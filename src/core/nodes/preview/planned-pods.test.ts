import { expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import {
  aManagedCluster,
  aMember,
  CAN_RESTART,
  observedNodes,
  upToDate,
} from '../../../../test/support/fixtures/node-builders.ts'
import {
  localVolume,
  placementNode,
  placementPod,
  schedulingFacts,
} from '../../../../test/support/fixtures/placement.ts'
import { atOnce } from '../../../base/steps.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { workOf } from '../batches/pick-batch.ts'
import type { ClusterNode } from '../model.ts'
import type { RolloutPlan, RolloutRequest } from '../state/cluster-insight.ts'
import { checkCluster } from './cluster-check.ts'
import { dryRun } from './dry-run.ts'
import { limitNotes, predictBatches } from './predict-batches.ts'
import { planRollout } from './rollout-plan.ts'

const WORKERS = ['w1', 'w2', 'w3']

function observe(
  facts: Partial<SchedulingFacts>,
  workers: readonly ClusterNode[] = WORKERS.map((name) => aMember(name)),
) {
  const members = [...['c1', 'c2', 'c3'].map((name) => aMember(name, upToDate)), ...workers]
  const scheduling = schedulingFacts({ nodes: workers.map(({ name }) => placementNode(name)), ...facts })
  const capabilities = { ...CAN_RESTART, replace: true, scale: true }
  const rest = { cluster: aManagedCluster(), operations: [], capabilities, freezes: [], problems: new Map() }
  return { ...observedNodes(members), ...rest, scheduling }
}

const plan = (
  facts: Partial<SchedulingFacts>,
  request: RolloutRequest = {},
  workers?: readonly ClusterNode[],
): RolloutPlan => atOnce(planRollout(observe(facts, workers), request, T0))

const movesOf = ({ batches }: RolloutPlan): string[] =>
  batches.flatMap(({ nodes }) =>
    nodes.flatMap(({ name, pods = [] }) => pods.map(({ verdict, to }) => `${name} ${verdict} ${to}`)),
  )
const notesOf = ({ notes }: RolloutPlan): string[] => notes.map(({ message }) => message)

test('a pod that moves to an outdated node is shown again with that node', () => {
  expect(movesOf(plan({ pods: [placementPod('a', 'w1')] }))).toEqual(['w1 Fits w3', 'w3 Fits w2'])
})

test('a pod that has a place now but none at the end is named, and its last batch waits', () => {
  const hostname = { key: 'kubernetes.io/hostname', operator: 'In', values: ['w1', 'w3'] }
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [hostname] }] },
  }
  const facts = { pods: [placementPod('a', 'w1', { affinity: { nodeAffinity } })] }
  const rotation = plan(facts, { strategy: 'Replace', maxSurge: 0 })
  expect(movesOf(rotation)).toEqual(['w1 Fits w3', 'w3 DoesNotFit undefined'])
  expect(rotation.batches.map(({ waitsFor }) => waitsFor.length)).toEqual([0, 0, 1])
  expect(rotation.batches[2]?.nodes[0]?.findings).toMatchObject([{ kind: 'NoRoom', pods: ['default/a'], blocks: true }])
  expect(notesOf(rotation)).toContain('without a place at the end: default/a')

  const allowed = plan(facts, { strategy: 'Replace', maxSurge: 0, overrides: { allowNoRoom: true } })
  expect(allowed.batches[2]).toMatchObject({ waitsFor: [], nodes: [{ findings: [{ kind: 'NoRoom', blocks: false }] }] })
})

test("a node under somebody else's cordon is no room after its restart either", () => {
  const workers = [aMember('w1', { node: { cordon: 'foreign' } }), aMember('w2'), aMember('w3', upToDate)]
  const nodes = [placementNode('w1', { unschedulable: true }), placementNode('w2'), placementNode('w3')]
  expect(movesOf(plan({ nodes, pods: [placementPod('a', 'w2')] }, { maxUnavailable: 1 }, workers))).toEqual([
    'w2 Fits w3',
  ])
})

test("no pod waits for a node under somebody else's cordon", () => {
  const workers = [aMember('w1', { node: { cordon: 'foreign' } }), aMember('w2', upToDate), aMember('w3', upToDate)]
  const nodes = [placementNode('w1', { unschedulable: true }), placementNode('w2'), placementNode('w3')]
  const pods = [placementPod('a', 'w1', { nodeSelector: { 'kubernetes.io/hostname': 'w1' } })]
  expect(movesOf(plan({ nodes, pods }, {}, workers))).toEqual(['w1 DoesNotFit undefined'])
})

test('a released volume that was retained keeps its machine from being terminated', () => {
  const released = (name: string, persistentVolumeReclaimPolicy: string) => {
    const volume = localVolume(name, 'w2', name)
    return { ...volume, spec: { ...volume.spec, persistentVolumeReclaimPolicy }, status: { phase: 'Released' } }
  }
  const volumes = [released('kept', 'Retain'), released('scratch', 'Delete')]
  expect(plan({ volumes }, { strategy: 'Replace' }).leftOut).toMatchObject([
    { node: 'w2', message: expect.stringMatching(/only copy of volume kept \(Released, .* --discard-volume kept$/) },
  ])
  expect(plan({ volumes }, { strategy: 'Replace', overrides: { discardVolumes: ['kept'] } }).leftOut).toEqual([])
  expect(plan({ volumes }).leftOut).toEqual([])
})

function available(annotations: Record<string, string>) {
  const { metadata, spec: { claimRef: _removed, ...spec } = {} } = localVolume('old', 'w2', 'old')
  const retained = { ...spec, persistentVolumeReclaimPolicy: 'Retain' }
  return { volumes: [{ metadata: { ...metadata, annotations }, spec: retained, status: { phase: 'Available' } }] }
}

test.each([{}, { 'pv.kubernetes.io/provisioned-by': 'local-volume-provisioner-w2' }])(
  'an available volume that is retained is named if its machine ends, with the annotations %j',
  (annotations) => {
    const named = expect.stringContaining('volume old (Available, with the reclaim policy Retain) on w2')
    const rotation = plan(available(annotations), { strategy: 'Replace' })
    expect(rotation.leftOut).toEqual([])
    expect(notesOf(rotation)).toContainEqual(named)
    expect(atOnce(checkCluster(observe(available(annotations)), T0)).notChecked).toContainEqual(named)
    expect(notesOf(plan(available(annotations)))).not.toContainEqual(named)
  },
)

test.each([
  { 'pv.kubernetes.io/bound-by-controller': 'yes' },
  { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' },
])('an available volume that is retained keeps its machine if %j shows an earlier claim', (annotations) => {
  expect(plan(available(annotations), { strategy: 'Replace' }).leftOut).toMatchObject([
    { node: 'w2', reason: 'LocalData' },
  ])
})

test("a restart does not move a StatefulSet's pod away from its hostPath folder", () => {
  const withFolder = (more: Parameters<typeof placementPod>[2] = {}) => ({
    pods: [
      placementPod('db-0', 'w2', {
        owner: 'db',
        ownerKind: 'StatefulSet',
        volumes: [{ name: 'data', hostPath: { path: '/srv/pg' } }],
        containers: [{ volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
        ...more,
      }),
    ],
  })
  const message = expect.stringMatching(
    /\/srv\/pg of pod default\/db-0: .* empty folder.* --discard-volume default\/db$/,
  )
  const kept = [{ node: 'w2', reason: 'LocalData', message }]
  expect(plan(withFolder()).leftOut).toMatchObject(kept)
  expect(plan({ ...withFolder(), volumes: undefined }).leftOut).toMatchObject(kept)
  expect(atOnce(checkCluster(observe(withFolder()), T0)).blocked).toMatchObject(kept)

  expect(plan(withFolder(), { overrides: { discardVolumes: ['default/db'] } }).leftOut).toEqual([])
  expect(plan(withFolder({ ownerKind: 'ReplicaSet' })).leftOut).toEqual([])
  const pinned = withFolder({ nodeSelector: { 'kubernetes.io/hostname': 'w2' } })
  expect(plan(pinned).leftOut).toEqual([])
  expect(plan(pinned, { strategy: 'Replace' }).leftOut).toMatchObject([{ node: 'w2' }])
})

test('what cannot be judged is named', () => {
  const unreadable = [{ resource: 'csinodes', forbidden: false, message: 'timeout' }]
  expect(notesOf(plan({ pods: [placementPod('a', 'w1', { schedulerName: 'other' })], unreadable }))).toEqual([
    expect.stringMatching(/^how many pods these owners want is unknown.*: ReplicaSet default\/a$/),
    expect.stringMatching(/is unknown.*: default\/a$/),
    expect.stringMatching(/^csinodes could not be listed \(timeout\): /),
  ])
})

test('a prediction that reaches its limit of pods still has every batch, and says what it has not judged', () => {
  const scheduling = schedulingFacts({
    nodes: WORKERS.map((name) => placementNode(name)),
    pods: WORKERS.map((name) => placementPod(name, name)),
  })
  const observed = { ...observedNodes(WORKERS.map((name) => aMember(name))), cluster: aManagedCluster(), scheduling }
  const facts = dryRun(observed, { type: 'Rollout' }, T0)
  const batches = atOnce(predictBatches(facts, workOf(facts), { mostPods: 1 }))
  expect(batches.map(({ placements }) => placements.length)).toEqual([1, 0, 0])
  expect(limitNotes(batches)).toMatchObject([{ level: 'Warning', message: expect.stringContaining('last 2 nodes') }])
})

test.each([
  ['stops early if every pod fits', {}, [false, true, true]],
  ['goes on once a node has had to wait for room', { nodeSelector: { pool: 'gone' } }, [false, false, false]],
])('the prediction of a scheduled run %s', (_title, spec, isBeyondLimit) => {
  const scheduling = schedulingFacts({
    nodes: WORKERS.map((name) => ({
      ...placementNode(name),
      status: { ...placementNode(name).status, allocatable: { cpu: '1000', pods: '2000' } },
    })),
    pods: WORKERS.flatMap((node) =>
      Array.from({ length: 1_000 }, (_, at) => placementPod(`${node}-${at}`, node, spec)),
    ),
  })
  const observed = { ...observedNodes(WORKERS.map((name) => aMember(name))), cluster: aManagedCluster(), scheduling }
  const facts = dryRun(observed, { type: 'Rollout' }, T0)
  const batches = atOnce(predictBatches(facts, workOf(facts), { isUnattended: true }))
  expect(batches.flatMap(({ members }) => members.map(({ name }) => name))).toEqual(WORKERS)
  expect(batches.map((batch) => batch.isBeyondLimit)).toEqual(isBeyondLimit)
})

test('a scheduling group makes a placement unknown, and the plan names responders and the work of others', () => {
  const spec = { schedulingGroup: { podGroupName: 'training' }, evictionResponders: [{ name: 'example.com/migrator' }] }
  const [first, ...others] = WORKERS.map((name) => aMember(name))
  const conditions = [
    { type: 'DrainInProgress', status: 'True' },
    { type: 'MaintenanceInProgress', status: 'False' },
  ] as const
  const planned = plan({ pods: [placementPod('a', 'w1', spec)] }, {}, [
    { ...first!, node: { ...first!.node!, conditions } },
    ...others,
  ])
  expect(movesOf(planned)[0]).toMatch(/^w1 Unknown/)
  expect(notesOf(planned).filter((text) => /responders|InProgress/.test(text))).toEqual([
    expect.stringContaining('eviction responders (example.com/migrator)'),
    expect.stringContaining('DrainInProgress says that somebody else is working on w1'),
  ])
})

test('a check names a node on which somebody else is working', () => {
  const [first, ...others] = WORKERS.map((name) => aMember(name))
  const node = { ...first!.node!, conditions: [{ type: 'MaintenanceInProgress', status: 'True' }] as const }
  expect(atOnce(checkCluster(observe({}, [{ ...first!, node }, ...others]), T0)).warnings).toMatchObject([
    { node: 'w1', message: expect.stringContaining('MaintenanceInProgress') },
  ])
})
