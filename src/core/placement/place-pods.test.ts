import { describe, expect, test } from 'vitest'
import {
  boundVolume,
  localVolume,
  placementNode as node,
  type PodInput,
  placementPod as pod,
  requiring,
  schedulingFacts,
} from '../../../test/support/fixtures/placement.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { podName } from '../drain/pod.ts'
import { nodeOf, restartedNode, successorOf } from './future-nodes.ts'
import type { SchedulingFacts } from './model.ts'
import { describeUnplaced } from './mover.ts'
import { judgePod, schedulingFailureOf } from './pending-pods.ts'
import { type PlacementRequest, placePods, projectPlacement } from './place-pods.ts'
import { mayRunOnNewNode } from './placeholder-place.ts'
import { isPinnedToItsNode } from './successor-fits.ts'

const HOSTNAME = 'kubernetes.io/hostname'
const [n1, n2, n3] = [node('n1'), node('n2'), node('n3')]
const term = (app: string) => [{ topologyKey: HOSTNAME, labelSelector: { matchLabels: { app } } }]
const required = <T>(value: T) => ({ requiredDuringSchedulingIgnoredDuringExecution: value })

function placed(facts: Partial<SchedulingFacts>, request: Partial<PlacementRequest> = {}): string[] {
  return placePods(schedulingFacts({ nodes: [n1, n2], ...facts }), { leaving: ['n1'], ...request }).map(
    ({ pod: name, verdict, to }) => [name.replace('default/', ''), verdict, to].filter(Boolean).join(' '),
  )
}

describe('the pods of a batch', () => {
  test('are those that get a successor', () => {
    const running = pod('a', 'n1')
    const pods: TrimmedPod[] = [
      pod('moves', 'n1'),
      pod('daemon', 'n1', { ownerKind: 'DaemonSet' }),
      pod('mirror', 'n1', { annotations: { 'kubernetes.io/config.mirror': 'x' } }),
      pod('stays', 'n1', { labels: { 'kobe.kunobi.ninja/drain': 'skip' } }),
      { ...running, status: { phase: 'Succeeded' } },
      { ...running, metadata: { ...running.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } },
      { ...running, metadata: { ...running.metadata, ownerReferences: [] } },
    ]
    expect(placed({ pods })).toEqual(['moves Fits n2'])
  })

  test('share the room of the nodes that stay, and never go to each other', () => {
    const pods = [pod('a', 'n1', { cpu: '3' }), pod('b', 'n2', { cpu: '3', tolerations: [{ operator: 'Exists' }] })]
    expect(placed({ nodes: [n1, n2, n3], pods }, { leaving: ['n1', 'n2'] })).toEqual(['a Fits n3', 'b DoesNotFit'])
  })

  test('leave a pod that is being resized in place the larger of its two requests', () => {
    const shrinking = pod('b', 'n2', { cpu: '1' })
    const name = shrinking.spec?.containers?.[0]?.name
    const containerStatuses = [{ name, resources: { requests: { cpu: '4' } } }]
    const moving = pod('a', 'n1', { cpu: '3' })
    expect(placed({ pods: [moving, shrinking] })).toEqual(['a Fits n2'])
    const resized = { ...shrinking, status: { ...shrinking.status, containerStatuses } } as TrimmedPod
    expect(placed({ pods: [moving, resized] })).toEqual(['a DoesNotFit'])
  })

  test.each([
    ['Gt', '900', '950', 'a Fits n2'],
    ['Gt', '950', '950', 'a DoesNotFit'],
    ['Lt', '1000', '950', 'a Fits n2'],
    ['Lt', '1000', '', 'a DoesNotFit'],
  ])('compare a toleration %s %s with the taint "%s" as numbers', (operator, value, ofTaint, expected) => {
    const nodes = [n1, node('n2', { taints: [{ key: 'sla', value: ofTaint, effect: 'NoSchedule' }] })]
    const pods = [pod('a', 'n1', { tolerations: [{ key: 'sla', operator, value }] })]
    expect(placed({ nodes, pods })).toEqual([expected])
  })

  test.each([
    [{}, 'a DoesNotFit', false],
    [{ 'kueue.x-k8s.io/podset': 'main' }, 'a Unknown', true],
    [{ 'kueue.x-k8s.io/managed': 'true' }, 'a Unknown', true],
  ])('are tied to their node by a selector unless Kueue wrote it (%o)', (labels, expected, mayMove) => {
    const moving = pod('a', 'n1', { labels, nodeSelector: { [HOSTNAME]: 'n1', flavor: 'spot' } })
    const facts = schedulingFacts({ nodes: [node('n1', { labels: { flavor: 'spot' } }), n2], pods: [moving] })
    expect(placed(facts)).toEqual([expected])
    expect([mayRunOnNewNode(facts, moving), !isPinnedToItsNode(facts, moving)]).toEqual([mayMove, mayMove])
  })

  test('have an unknown place if a DeviceClass provides their extended resource', () => {
    const plain = pod('a', 'n1')
    const containers = [{ resources: { requests: { 'example.com/gpu': '1' } } }]
    const pods = [{ ...plain, spec: { ...plain.spec, containers } }]
    const withPlugin = { ...n1, status: { ...n1.status, allocatable: { cpu: '4', 'example.com/gpu': '1' } } }
    expect(placed({ pods })).toEqual(['a Unknown'])
    expect(placed({ nodes: [withPlugin, n2], pods })).toEqual(['a DoesNotFit'])
    const claiming = pods.map((one) => ({
      ...one,
      status: { ...one.status, extendedResourceClaimStatus: { requestMappings: [], resourceClaimName: 'gpu' } },
    }))
    expect(placed({ nodes: [withPlugin, n2], pods: claiming })).toEqual(['a Unknown'])
  })

  test('leave the only suitable node to the pod that needs it', () => {
    const nodes = [n1, n2, node('n3', { labels: { disk: 'ssd' } })]
    const pods = [pod('any', 'n1', { cpu: '4' }), pod('picky', 'n1', { cpu: '1', nodeSelector: { disk: 'ssd' } })]
    expect(placed({ nodes, pods })).toEqual(['any Fits n2', 'picky Fits n3'])
  })

  test('follow the pods that they need beside them', () => {
    const pods = [pod('app', 'n1', { affinity: { podAffinity: required(term('cache')) } }), pod('cache', 'n1')]
    expect(placed({ pods })).toEqual(['app Fits n2', 'cache Fits n2'])
  })

  test('keep apart from those that were placed before them', () => {
    const apart = { owner: 'web', affinity: { podAntiAffinity: required(term('web')) } }
    const facts = { nodes: [n1, n2, n3], pods: [pod('a', 'n1', apart), pod('b', 'n2', apart)] }
    expect(placed(facts, { leaving: ['n1', 'n2'] })).toEqual(['a Fits n3', 'b DoesNotFit'])
  })

  test('count no node that is out of service or not Ready, and a cordoned one only on request', () => {
    const pods = [pod('a', 'n1')]
    expect(placed({ pods }, { notInService: new Set(['n2']) })).toEqual(['a DoesNotFit'])
    const tolerant = [pod('a', 'n1', { tolerations: [{ operator: 'Exists' }] })]
    expect(placed({ nodes: [n1, node('n2', { ready: false })], pods: tolerant })).toEqual(['a DoesNotFit'])
    const taints = [{ key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }]
    const nodes = [n1, node('n2', { unschedulable: true, taints })]
    expect(placed({ nodes, pods })).toEqual(['a DoesNotFit'])
    expect(placed({ nodes, pods }, { uncordoned: new Set(['n2']) })).toEqual(['a Fits n2'])
  })

  test('are named with the reason if they do not fit', () => {
    const facts = schedulingFacts({ nodes: [n1, n2], pods: [pod('a', 'n1', { cpu: '5' }), pod('b', 'n1')] })
    expect(describeUnplaced(placePods(facts, { leaving: ['n1'] }))).toBe(
      'default/a of n1 would have no place (0/1 nodes are available: 1 Insufficient cpu)',
    )
    expect(describeUnplaced(placePods(facts, { leaving: ['n2'] }))).toBeUndefined()
  })

  test('still find the last room in a large cluster that is full', () => {
    const nodes = Array.from({ length: 1_000 }, (_unused, at) => node(`n${at}`, { allocatable: { cpu: '1' } }))
    const tooLarge = Array.from({ length: 150 }, (_unused, at) => pod(`large-${at}`, 'n1', { cpu: '3' }))
    const pods = [...tooLarge, pod('small', 'n1', { cpu: '2' })]
    const all = placed({ nodes: [...nodes, node('roomy', { allocatable: { cpu: '2' } })], pods })
    expect(all.filter((one) => !one.endsWith('DoesNotFit'))).toEqual(['small Fits roomy'])
  })
})

describe('a pod that fits on no other node', () => {
  const onVolume = { pods: [pod('db', 'n1', { claim: 'data' })], volumes: [localVolume('pv', 'n1', 'data')] }

  test('waits for its node, but a successor does not have its volume', () => {
    expect(placed(onVolume, { afterwards: [restartedNode(n1)] })).toEqual(['db Waits n1'])
    expect(placed(onVolume, { afterwards: [successorOf(n1)] })).toEqual(['db DoesNotFit'])
  })

  test('fits on a successor that comes first, beside the daemons and only with the labels that it needs', () => {
    const gpu = node('n1', { labels: { gpu: 'yes' } })
    const facts = (cpu: string) => ({
      nodes: [gpu, n2],
      pods: [
        pod('a', 'n1', { cpu, nodeSelector: { gpu: 'yes' } }),
        pod('agent', 'n1', { cpu: '1', ownerKind: 'DaemonSet' }),
      ],
    })
    expect(placed(facts('3'), { coming: [successorOf(gpu)] })).toEqual(['a Fits successor of n1'])
    expect(placed(facts('3100m'), { coming: [successorOf(gpu)] })).toEqual(['a DoesNotFit'])
    expect(placed(facts('3'), { coming: [successorOf(gpu, { labels: {} })] })).toEqual(['a DoesNotFit'])
  })

  test('waits for the removal of a cordoned node that skews its spread', () => {
    const topologySpreadConstraints = [{ ...term('web')[0]!, maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule' }]
    const pods = ['n1', 'n2'].map((name) => pod(`on-${name}`, name, { owner: 'web', topologySpreadConstraints }))
    expect(placed({ pods })).toEqual(['on-n1 Waits n2'])
  })

  test('does not wait beyond its disruption budget', () => {
    const pods = ['a', 'b'].map((name) => pod(name, 'n1', { owner: 'web', nodeSelector: { [HOSTNAME]: 'n1' } }))
    const budgets = (desiredHealthy: number) => [
      {
        metadata: { name: 'web', namespace: 'default', uid: 'web' },
        spec: { selector: { matchLabels: { app: 'web' } } },
        status: { expectedPods: 2, desiredHealthy },
      },
    ]
    const request = { afterwards: [restartedNode(n1)] }
    expect(placed({ pods, budgets: budgets(1) }, request)).toEqual(['a Waits n1', 'b DoesNotFit'])
    expect(placed({ pods, budgets: budgets(0) }, request)).toEqual(['a Waits n1', 'b Waits n1'])
  })
})

describe('what the filters do not model', () => {
  const byNamespace = [{ ...term('x')[0]!, namespaceSelector: { matchLabels: { team: 'a' } } }]
  const cases: [string, PodInput, Partial<SchedulingFacts>][] = [
    ['the scheduler volcano', { schedulerName: 'volcano', cpu: '9' }, {}],
    ['dynamic resources', { resourceClaims: [{ name: 'gpu' }] }, {}],
    ['ephemeral volume', { volumes: [{ name: 'tmp', ephemeral: {} }] }, {}],
    ['a disk without a claim', { volumes: [{ name: 'disk', iscsi: { iqn: 'i', lun: 0, targetPortal: 'p' } }] }, {}],
    ['default/data is not bound', { claim: 'data' }, {}],
    ['PersistentVolumes could not be listed', { claim: 'data' }, { volumes: undefined }],
    [
      'CSINodes could not be listed',
      { claim: 'data' },
      { volumes: [boundVolume('pv', 'data', { csi: { driver: 'd', volumeHandle: 'h' } })] },
    ],
    ['namespaces could not be listed', { affinity: { podAffinity: required(byNamespace) } }, {}],
  ]

  test.each(cases)('is unknown: %s', (reason, input, more) => {
    const facts = schedulingFacts({ nodes: [n1, n2], pods: [pod('a', 'n1', input)], ...more })
    expect(placePods(facts, { leaving: ['n1'] })).toMatchObject([
      { verdict: 'Unknown', reason: expect.stringContaining(reason) },
    ])
  })

  test('does not excuse a pod that the filters reject', () => {
    const affinity = { nodeAffinity: required(requiring('zone', 'nowhere')) }
    expect(placed({ pods: [pod('a', 'n1', { resourceClaims: [{ name: 'gpu' }], affinity })] })).toEqual([
      'a DoesNotFit',
    ])
  })

  test('includes preemption, if pods of lower priority hold the room', () => {
    const beside = (priority: number) => ({
      pods: [pod('a', 'n1', { cpu: '3' }), pod('b', 'n2', { cpu: '3', priority })],
    })
    expect([placed(beside(-1)), placed(beside(0))]).toEqual([['a Unknown'], ['a DoesNotFit']])
  })
})

test('a query leaves the snapshot unchanged, and a projection carries pods from batch to batch', () => {
  const facts = schedulingFacts({ nodes: [n1, n2], pods: [pod('a', 'n1')] })
  const replace = { leaving: ['n1'], afterwards: [successorOf(n1)] }
  const first = placePods(facts, replace)
  expect(placePods(facts, replace)).toEqual(first)
  expect(nodeOf(facts, 'successor of n1')).toBeUndefined()

  const projection = projectPlacement(facts)
  expect(projection.apply(replace)).toEqual(first)
  expect(projection.apply({ leaving: ['n2'] })).toMatchObject([{ pod: 'default/a', from: 'n2', to: 'successor of n1' }])
  expect(placePods(facts, replace)).toEqual(first)
})

test('an unschedulable pod can be told from one that only a cordon holds back', () => {
  const [held, large] = [pod('held', undefined), pod('large', undefined, { cpu: '9' })]
  const gate = { type: 'PodScheduled', status: 'False', reason: 'SchedulingGated' }
  const gated = { ...pod('gated', undefined), status: { conditions: [gate] } }
  const facts = schedulingFacts({ nodes: [node('n1', { unschedulable: true })], pods: [large, held, gated] })
  const unschedulable = facts.pods.filter((one) => schedulingFailureOf(one) !== undefined)
  expect(unschedulable.map(podName).toSorted()).toEqual(['default/held', 'default/large'])
  const verdicts = [held, large].map((one) => judgePod(facts, one, { uncordoned: new Set(['n1']) }).verdict)
  expect(verdicts).toEqual(['Fits', 'DoesNotFit'])
})
