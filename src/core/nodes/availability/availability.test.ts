import { describe, expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import { aMember, type HeldOptions, heldNodes, upToDate } from '../../../../test/support/fixtures/node-builders.ts'
import {
  boundVolume,
  localVolume,
  type PodInput,
  placementNode,
  placementPod,
  schedulingFacts,
} from '../../../../test/support/fixtures/placement.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { atOnce } from '../../../base/steps.ts'
import { recordFromTotals } from '../../../migrations/format-5-gap-totals.ts'
import { DEFAULT_DRAIN_POLICY } from '../../drain/model.ts'
import { planDrain } from '../../drain/plan-drain.ts'
import { heldFindings } from '../batches/blocked-nodes.ts'
import { pickBatch, workOf } from '../batches/pick-batch.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import { recordGaps } from '../gaps/record-gaps.ts'
import { workloadOf } from '../limits/workload.ts'
import { dryRun } from '../preview/dry-run.ts'
import { foresee, workloadNotes } from '../preview/planned-workloads.ts'
import { successorWait } from '../run/drain-overrides.ts'
import { runFacts } from '../state/run-facts.ts'
import { daemonsProblem } from './daemons.ts'
import { keptPods } from './index.ts'
import { podState } from './pod-state.ts'
import { recoveryProblem } from './recovery.ts'
import { optedInWorkloads, whyNotFirst } from './start-first.ts'

const NAMES = ['w1', 'w2', 'w3']
const pinned = (node = 'w1') => ({ nodeSelector: { 'kubernetes.io/hostname': node } })
const pod = (name: string, node?: string, input: PodInput = {}) =>
  placementPod(name, node, { owner: 'web-1', labels: { 'pod-template-hash': '1' }, ...input })
const starting = (one: TrimmedPod, status = {}) => ({ ...one, status })
const crashing = (one: TrimmedPod) =>
  starting(one, { containerStatuses: [{ state: { waiting: { reason: 'CrashLoopBackOff' } } }] })
const web = (spec = {}, metadata = {}) => ({
  metadata: { name: 'web', namespace: 'default', uid: 'web', generation: 1, ...metadata },
  spec: { replicas: 2, template: { spec: {} }, ...spec },
  status: { observedGeneration: 9 },
})
const budget = (spec: object) => ({ metadata: { name: 'web', namespace: 'default' }, spec: { selector: {}, ...spec } })
const OPTED_OUT = { deployments: [web({}, { annotations: { [Annotation.waitForReady]: 'false' } })] }
const lock = { evicted: [{ uid: 'web-1' }], workloads: [{ uid: 'web', ready: 2 }] }
const DRAINING = { batch: ['w1'], lock }

function factsOf(
  pods: TrimmedPod[],
  objects: object = {},
  options: HeldOptions = DRAINING,
  members = NAMES.map((name) => aMember(name)),
) {
  const held = heldNodes(members, options)
  const nodes = NAMES.map((name) => placementNode(name, { unschedulable: name === 'w1' && 'batch' in options }))
  const observed = {
    ...held,
    scheduling: schedulingFacts({ nodes, pods, deployments: [web()] as never, ...objects }),
    members: held.members.map((member) => ({
      ...member,
      node: { ...member.node!, ...(member.name === 'w1' && options.batch && { cordon: 'ours' as const }) },
      workload: workloadOf(
        held.cluster.spec,
        pods.filter(({ spec }) => spec?.nodeName === member.name),
      ),
    })),
  }
  return runFacts(observed, held.cluster.status!.operation!, T0)
}

const kept = (...input: Parameters<typeof factsOf>) =>
  [...keptPods(factsOf(...input)).values()].map((one) => one.pod.metadata.name)

describe('the last Ready replica', () => {
  const last = pod('b', 'w1')
  const available = (availableReplicas: number) => ({
    deployments: [{ ...web({ minReadySeconds: 10 }), status: { availableReplicas } }],
  })
  const allowed = { ...DRAINING, operation: { overrides: { allowPendingPods: true } } }

  test.each<[string, string[], ...Parameters<typeof factsOf>]>([
    ['stays while its sibling is evicted', ['b'], [pod('a', 'w1'), last]],
    ['stays while the successor is missing', ['b'], [last]],
    ['stays while the successor crashes', ['b'], [last, crashing(pod('c', 'w2'))]],
    ['stays if the successor would not fit on its node either', ['b'], [last, pod('c', undefined, pinned('w9'))]],
    ['stays for the minReadySeconds of the successor', ['b'], [last, pod('c', 'w2')], available(1)],
    ['goes after them', [], [last, pod('c', 'w2')], available(2)],
    ['goes once the successor is Ready', [], [last, pod('c', 'w2')]],
    ['goes if the successor waits for its node', [], [last, pod('c', undefined, pinned())]],
    ['stays if its sibling was broken before', ['b'], [last, crashing(pod('c', 'w2'))], {}, { batch: ['w1'] }],
    [
      'is left to a budget that keeps it',
      [],
      [last],
      { budgets: [{ ...budget({}), status: { expectedPods: 2, desiredHealthy: 1 } }] },
    ],
    [
      'stays under a budget that does not',
      ['b'],
      [last],
      { budgets: [{ ...budget({}), status: { expectedPods: 4, desiredHealthy: 1 } }] },
    ],
    ['goes if the workload opts out', [], [last], OPTED_OUT],
    ['stays despite the override while the successor starts', ['b'], [last, starting(pod('c', 'w2'))], {}, allowed],
    ['goes with the override if the successor crashes', [], [last, crashing(pod('c', 'w2'))], {}, allowed],
  ])('%s', (_title, expected, ...input) => {
    expect(kept(...input)).toEqual(expected)
  })

  test.each([
    ['Plain', 0, false],
    ['Careful', 1, true],
  ] as const)('in a drill with the pace %s', (drill, count, readyPods) => {
    const { observed, lock } = factsOf([pod('a', 'w1'), last])
    const capabilities = { ...observed.capabilities, commandLine: `${drill}Drill` as const }
    const facts = runFacts({ ...observed, capabilities }, lock, T0)
    expect([keptPods(facts).size, facts.requires.readyPods]).toEqual([count, readyPods])
  })

  test.each([
    ['OrderedReady', ['web-1'], 'w2'],
    ['Parallel', ['web-1'], 'w2'],
  ])('behind a broken member of a StatefulSet that is %s', (podManagementPolicy, expected, first) => {
    const member = { owner: 'web', ownerKind: 'StatefulSet' }
    const pods = [crashing(pod('web-0', 'w2', member)), pod('web-1', 'w1', member)]
    const objects = { deployments: [], statefulSets: [web({ podManagementPolicy })] }
    expect(kept(pods, objects, { batch: ['w1'] })).toEqual(expected)
    const facts = factsOf(pods, objects, {})
    expect(pickBatch(facts, workOf(facts))?.members[0]?.name).toBe(first)
  })

  test.each([
    ['needs no repair while its successor starts', starting, { ready: 3 }, 0],
    ['blocks the other members if its successor crashes', crashing, { ready: 3 }, 2],
    ['blocks the other members if the workload was short before', starting, { ready: 2 }, 2],
    ['blocks the other members if it fails after the recovery', starting, { ready: 3, recovered: true }, 2],
  ])('in a plan, a member that the running operation has moved %s', (_title, unready, record, blocked) => {
    const member = { owner: 'web', ownerKind: 'StatefulSet' }
    const objects = { deployments: [], statefulSets: [web({ replicas: 3 })] }
    // The first member keeps the others from being recreated, and the last one leaves them a bare majority.
    for (const moved of [0, 2]) {
      const pods = NAMES.map((node, index) => pod(`web-${index}`, node, member))
      const { observed } = factsOf(pods.with(moved, unready(pods[moved]!)), objects, {
        lock: { workloads: [{ uid: 'web', ...record }] },
      })
      expect(heldFindings(dryRun(observed, { type: 'Rollout' }, T0))).toHaveLength(blocked)
    }
  })

  test.each([
    ['Fail', []],
    ['Force', ['Delete']],
  ] as const)('and the drain timeout with %s', (onTimeout, kinds) => {
    const drain = {
      ...{
        pods: [last],
        budgets: [],
        daemonSets: new Set<string>(),
        attachedClaims: new Set<string>(),
        memory: new Map(),
      },
      node: { name: 'w1', reachable: true, machineOff: false },
      policy: { ...DEFAULT_DRAIN_POLICY, onTimeout },
      startedAt: T0 - 600_000,
      operationDeadline: T0 + 600_000,
      successorWait: successorWait(factsOf([last])),
    }
    expect(planDrain(drain, T0)).toMatchObject({ outcome: 'InProgress', actions: kinds.map((kind) => ({ kind })) })
  })

  test.each([
    ['that can move share a batch', [pod('a', 'w1'), pod('b', 'w2')], ['w1', 'w2']],
    ['that must wait for their nodes do not', [pod('a', 'w1', pinned()), pod('b', 'w2', pinned('w2'))], ['w1']],
  ])('replicas %s', (_title, pods, nodes) => {
    const facts = factsOf(pods, {}, { operation: { maxUnavailable: 2 } })
    expect(pickBatch(facts, workOf(facts))?.members.map(({ name }) => name)).toEqual(nodes)
  })
})

test.each([
  ['a workload that is short', {}, 'PodsNotReady'],
  ['one that was deleted', { deployments: [] }, undefined],
  ['one that opts out', OPTED_OUT, undefined],
  ['a list that failed', { deployments: undefined, unreadable: [{ resource: 'deployments' }] }, 'NoData'],
  ['a list of Services that failed', { unreadable: [{ resource: 'services' }] }, 'NoData'],
  [
    'a missing right',
    { deployments: undefined, unreadable: [{ resource: 'deployments', forbidden: true }] },
    undefined,
  ],
])('the next batch after %s', (_title, objects, reason) => {
  expect(recoveryProblem(factsOf([pod('a', 'w2')], objects, { lock }))?.reason).toBe(reason)
})

test('a restart does not succeed during a health check that fails', () => {
  const options = { spec: { healthChecks: [{ name: 'shop', type: 'http' }] }, lock: { batches: 1 } }
  const { observed } = factsOf([], {}, options as HeldOptions, [aMember('w1', upToDate)])
  expect(planNodeOperation(observed, T0).status.message).toContain('health check shop')
})

test.each([
  ['is left over from before the boot', -600, undefined, 'DaemonSetsNotReady'],
  ['is new', 0, undefined, undefined],
  ['follows a container that the shutdown killed', 0, -600, undefined],
  ['follows a crash since the boot', 0, -5, 'DaemonSetsNotReady'],
])("a daemon's Ready condition that %s", (_title, started, crashed, reason) => {
  const at = (seconds: number) => ({ startedAt: formatTimestamp(T0 + seconds * 1000) })
  const daemon = placementPod('agent', 'w1', { ownerKind: 'DaemonSet' })
  const lastState = crashed === undefined ? {} : { terminated: { exitCode: 137, ...at(crashed) } }
  const status = { ...daemon.status, containerStatuses: [{ state: { running: at(started) }, lastState }] }
  const daemons = { sets: ['agent'], nodes: [{ name: 'w1', lastStart: at(-600).startedAt }] }
  const options = { batch: [{ name: 'w1', bootId: 'earlier' }], lock: { daemons } }
  const facts = factsOf([{ ...daemon, status }], { daemonSets: [{ metadata: { uid: 'agent' } }] }, options)
  expect(daemonsProblem(facts, () => true)?.reason).toBe(reason)
})

test("a daemon's pod that stays Completed is named", () => {
  const daemon = placementPod('agent', 'w1', { ownerKind: 'DaemonSet' })
  const options = { batch: [{ name: 'w1' }], lock: { daemons: { sets: ['agent'], nodes: [{ name: 'w1' }] } } }
  const completed = { ...daemon, status: { phase: 'Succeeded' as const } }
  const facts = factsOf([completed], { daemonSets: [{ metadata: { uid: 'agent' } }] }, options)
  expect(daemonsProblem(facts, () => true)?.message).toContain('default/agent has completed, and was not replaced')
})

test('a plan names a replica that the drain leaves on its node', () => {
  const labels = { 'pod-template-hash': '1', 'kobe.kunobi.ninja/drain': 'skip' }
  const facts = factsOf([pod('a', 'w1', { labels })], {}, {})
  const [gap] = atOnce(workloadNotes(facts, [{ members: facts.observed.members, placements: [] }]))
  expect(gap?.message).toContain('Deployment default/web (the drain does not move its pods)')
})

test.each([
  [true, ['Deployment default/web']],
  [false, []],
])('a Ready condition from before the boot does not end a gap (stopped: %s)', (stopped, expected) => {
  const facts = factsOf([pod('a', 'w1')])
  const entries = new Map([['w1', { ...facts.entries.get('w1')!, stopped }]])
  expect(
    (recordGaps({ ...facts, entries }, recordFromTotals(facts.lock), { events: [] }).items ?? []).map(
      ({ name }) => name,
    ),
  ).toEqual(expected)
})

const OPT_IN = { annotations: { [Annotation.startFirst]: 'true' } }

test.each([
  ['a StatefulSet', { deployments: [], statefulSets: [web({}, OPT_IN)] }, { owner: 'web', ownerKind: 'StatefulSet' }],
  ['a pod template', { deployments: [web({ template: { metadata: OPT_IN, spec: {} } })] }, { owner: 'web-1' }],
])('a plan says that the annotation start-first has no effect on %s', (_, objects, input) => {
  const facts = factsOf([pod('a', 'w1', input)], objects, {})
  const placements = [{ pod: 'default/a', controllerUid: input.owner, from: 'w1', verdict: 'Fits' }] as never
  const notes = atOnce(workloadNotes(facts, [{ members: facts.observed.members, placements }]))
  expect(notes.find(({ reason }) => reason === 'StartFirst')?.message).toContain('only in the metadata of a Deployment')
})

test('a plan says that a pod without a controller does not come back', () => {
  const owned = pod('a', 'w1')
  const facts = factsOf([{ ...owned, metadata: { ...owned.metadata, ownerReferences: [] } }], {}, {})
  const notes = atOnce(workloadNotes(facts, [{ members: facts.observed.members, placements: [] }]))
  expect(notes.filter(({ reason }) => reason === 'Interruption')).toMatchObject([
    { message: expect.stringMatching(/gone for good.*default\/a$/) },
  ])
})

describe('starting the new pod first', () => {
  const single = (spec = {}, generation = 1) => ({
    deployments: [web({ replicas: 1, ...spec }, { generation, annotations: { [Annotation.startFirst]: 'true' } })],
  })
  const volumes = (mode: string) => ({ volumes: [boundVolume('pv', 'data', { accessModes: [mode] })] })

  test.each<[string, object, PodInput?]>([
    ['works', { budgets: [budget({ minAvailable: 1 })] }],
    ['works', volumes('ReadWriteMany'), { claim: 'data' }],
    ['its claim default/data', volumes('ReadWriteOnce'), { claim: 'data' }],
    ['paused', single({ paused: true })],
    ['Recreate', single({ strategy: { type: 'Recreate' } })],
    ['stops a pod first', single({ strategy: { rollingUpdate: { maxUnavailable: 1 } } })],
    ['tolerate the cordon', {}, { tolerations: [{ operator: 'Exists' }] }],
    ['allows no disruption', { budgets: [budget({ maxUnavailable: 0 })] }],
    ['allows no disruption', { budgets: [budget({ minAvailable: '100%' })] }],
    ['no other node has room', {}, pinned()],
  ])('%s (%#)', (answer, objects, input = {}) => {
    const facts = factsOf([pod('a', 'w1', input)], { ...single(), ...objects })
    expect(whyNotFirst(facts, optedInWorkloads(facts)[0]!, ['w1']) ?? 'works').toContain(answer)
    expect(keptPods(facts).size).toBe(answer === 'works' ? 1 : 0)
  })

  test('the fix for a gap is not the annotation that is there already', () => {
    const facts = factsOf([pod('a', 'w1', pinned())], single(), {})
    const placements = [{ pod: 'default/a', controllerUid: 'web-1', from: 'w1', verdict: 'Waits' }] as never
    const { gaps } = atOnce(foresee(facts, [{ members: facts.observed.members.slice(0, 1), placements }]))
    expect(gaps).toMatchObject([{ fix: expect.stringMatching(/^remove what .*: no other node has room/) }])
  })

  test.each([
    ['is still to be sent', 1, 1],
    ['was reverted', 3, 0],
  ])('a stored restart that %s', (_title, generation, size) => {
    const facts = factsOf([pod('a', 'w1')], single({}, generation))
    const startedFirst = [{ uid: 'web', generation: 1, replicaSet: 'web-1', restartedAt: 'then' }]
    expect(keptPods({ ...facts, batch: { ...facts.batch!, startedFirst } }).size).toBe(size)
  })
})

describe('the state of a pod', () => {
  const ago = (seconds: number) => formatTimestamp(T0 - seconds * 1000)
  const aged = (seconds: number, one: TrimmedPod) => ({
    ...one,
    metadata: { ...one.metadata, creationTimestamp: ago(seconds) },
  })
  const recovered = (record = {}, more = {}) => ({
    lock: {
      ...lock,
      lastBatchAt: ago(200),
      workloads: [{ uid: 'web', ready: 2, recovered: true, recoveredAt: ago(600), ...record }],
      ...more,
    },
  })
  const second = pod('b', 'w2')

  const withMeta = (metadata: object) => ({ ...second, metadata: { ...second.metadata, ...metadata } })
  const gated = { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'SchedulingGated' }] }
  const hard = { maxSkew: 1, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'DoNotSchedule' }
  const spread = pod('b', undefined, {
    ...pinned('w3'),
    topologySpreadConstraints: [
      { ...hard, labelSelector: { matchLabels: { app: 'web-1' } }, nodeAffinityPolicy: 'Ignore' },
    ],
  })
  const rotation = { batch: ['w1', 'w2'], lock, operation: { strategy: 'Replace' as const } }
  const discarding = { lock, operation: { ...rotation.operation, overrides: { discardVolumes: ['pv'] } } }
  const cordoned = { nodes: NAMES.map((name) => placementNode(name, { unschedulable: true })) }
  const volumes = [localVolume('pv', 'w9', 'data')]

  test.for<[state: string, nextBatch: string, TrimmedPod, HeldOptions?, object?]>([
    ['Ready', 'starts', second],
    ['Terminating', 'PodsNotReady', withMeta({ deletionTimestamp: ago(0) })],
    ['Finished', 'PodsNotReady', starting(second, { phase: 'Failed' })],
    ['NodeDown', 'PodsNotReady', pod('b', 'w1')],
    ['Gated', 'PodsNotReady', starting(pod('b'), gated)],
    ['Pending displaced', 'PodsPending', starting(pod('b'))],
    ['Unschedulable displaced', 'PodsPending', pod('b')],
    ['Unschedulable', 'PodsNotReady', pod('b'), { lock: { ...lock, evicted: [{ uid: 'web-1', pending: 1 }] } }],
    ['Unschedulable displaced ForeignCordon', 'starts', pod('b'), { lock }, cordoned],
    ['Unschedulable displaced NodeRemoval', 'starts', spread, rotation],
    [
      'Unschedulable displaced VolumeDiscarded',
      'starts',
      pod('b', undefined, { claim: 'data' }),
      discarding,
      { volumes },
    ],
    ['Unschedulable displaced Churn', 'starts', aged(1, pod('b')), recovered()],
    ['Starting', 'PodsNotReady', aged(100, starting(second))],
    ['Starting Churn', 'starts', aged(100, starting(second)), recovered()],
    ['NotReady Churn', 'starts', aged(150, starting(second)), recovered()],
    ['NotReady', 'PodsNotReady', aged(250, starting(second)), recovered()],
    ['NotReady', 'PodsNotReady', aged(700, starting(second)), recovered()],
    ['Failing', 'PodsFailing', aged(10, crashing(second)), recovered()],
  ])('%s; the next batch: %s (%#)', ([state, nextBatch, subject, options = { lock }, objects = {}]) => {
    const members = NAMES.map((name) => aMember(name, { node: { ready: name !== 'w1' } }))
    const facts = factsOf([pod('a', 'w3'), subject], objects, options, members)
    const { kind, isDisplaced, excuse } = podState(facts, subject)
    expect([kind, isDisplaced && 'displaced', excuse].filter(Boolean).join(' ')).toBe(state)
    expect(recoveryProblem(facts)?.reason ?? 'starts').toBe(nextBatch)
  })

  test.each([
    [60, /^waiting/],
    [1_900, /^blocked for/],
  ])('a shortage of %i s has its own clock', (seconds, message) => {
    const { observed } = factsOf(
      [pod('a', 'w3'), crashing(second)],
      {},
      recovered({ shortSince: ago(seconds) }, { holdSince: ago(2_000) }),
    )
    expect(planNodeOperation(observed, T0).status.message).toMatch(message)
  })
})
