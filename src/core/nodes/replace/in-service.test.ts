import { describe, expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import { aMember, CAN_RESTART, heldNodes, type MemberOptions } from '../../../../test/support/fixtures/node-builders.ts'
import { placementNode, placementPod, schedulingFacts } from '../../../../test/support/fixtures/placement.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import { describeInheritance, inheritanceOf } from '../state/inheritance.ts'
import { isFailedReplacement, notInService, settledLedger } from '../state/ledger.ts'
import { runFacts } from '../state/run-facts.ts'
import { withExpectations } from './expectations.ts'

const DEDICATED = { key: 'dedicated', value: 'db', effect: 'NoSchedule' }
const STARTING = { key: 'node.cilium.io/agent-not-ready', effect: 'NoExecute' }
const RECORD = {
  name: 'w9',
  replaces: 'w1',
  group: 'worker',
  settings: {},
  labels: { disk: 'ssd' },
  taints: [DEDICATED],
}

const successor = (node: MemberOptions['node'], group = 'worker'): ClusterNode =>
  aMember('w9', {
    group,
    machine: { settings: { offering: 'v2' }, createdAt: T0 },
    node: { labels: { disk: 'ssd' }, taints: [DEDICATED], ...node },
  })

function rotation(
  members: ClusterNode[],
  status: ManagedClusterStatus = { replacements: [RECORD] },
  over: Partial<NodesObserved> = {},
): NodesObserved {
  const batch = {
    startedAt: formatTimestamp(T0),
    group: 'worker',
    surge: true,
    nodes: [{ name: 'w1', machineId: 'm-w1' }],
  }
  const observed = heldNodes(members, {
    lock: members.some(({ name }) => name === 'w1') ? { batch } : {},
    operation: { strategy: 'Replace' },
    over: { capabilities: { ...CAN_RESTART, replace: true }, ...over },
  })
  return { ...observed, cluster: { ...observed.cluster, status: { ...observed.cluster.status, ...status } } }
}

describe('a new node counts once it takes pods', () => {
  const surges = [{ group: 'worker', size: 1, peak: 2, startedAt: formatTimestamp(T0), taints: [DEDICATED] }]
  test.each([
    ['created by Kobe', { replacements: [RECORD] }],
    ['launched by a scaling group', { surges }],
  ])('%s, it may have the taints of its predecessor and no others', (_, status) => {
    const why = (...taints: (typeof STARTING)[]) => notInService(rotation([], status), successor({ taints }))
    expect(why(DEDICATED, { key: 'soft', effect: 'PreferNoSchedule' })).toBeUndefined()
    expect(why(DEDICATED, STARTING)).toContain('node.cilium.io/agent-not-ready:NoExecute')
  })

  test('the old node waits for the DaemonSets that were healthy, and for no others', () => {
    const daemonSets = ['network', 'broken'].map((name) => ({ metadata: { name, namespace: 'system', uid: name } }))
    const daemon = (node: string) => {
      const pod = placementPod(`network-${node}`, node)
      const ownerReferences = [
        { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'network', uid: 'network', controller: true },
      ]
      return {
        ...pod,
        metadata: { ...pod.metadata, ownerReferences },
        status: { conditions: [{ type: 'Ready', status: 'True' }] },
      }
    }
    const seen = (status: ManagedClusterStatus, ...readyOn: string[]) =>
      rotation(
        [aMember('w1'), successor({})],
        { replacements: [RECORD], ...status },
        {
          scheduling: schedulingFacts({
            nodes: [placementNode('w1'), placementNode('w9')],
            pods: readyOn.map(daemon),
            daemonSets,
          }),
        },
      )
    const before = seen({}, 'w1')
    const recorded = withExpectations(
      runFacts(before, before.cluster.status!.operation!, T0),
      [],
      settledLedger(before),
    ).daemonSets!
    expect(recorded).toEqual(['system/network'])
    const settled = seen({ daemonSets: ['system/broken'] }, 'w1')
    delete settled.cluster.status!.replacements
    const next = runFacts(settled, settled.cluster.status!.operation!, T0)
    expect(withExpectations(next, [], settledLedger(settled)).daemonSets).toEqual(recorded)
    expect(planNodeOperation(seen({ daemonSets: recorded }, 'w1'), T0)).toMatchObject({
      actions: [],
      status: { message: 'replacement w9: it has no Ready pod of DaemonSet system/network' },
    })
    expect(notInService(seen({ daemonSets: recorded }, 'w1', 'w9'), successor({}))).toBeUndefined()
  })

  test('one that is stuck has failed, and does not pass its start-up taint on', () => {
    const stuck = successor({ taints: [{ key: 'stuck', effect: 'NoSchedule' }] })
    const observed = rotation([stuck])
    expect(isFailedReplacement(observed, stuck)).toBe(true)
    const ledger = { replacements: [{ name: 'w10', replaces: 'w9', group: 'worker', settings: {} }], surges: undefined }
    expect(
      withExpectations(runFacts(observed, observed.cluster.status!.operation!, T0), [stuck], ledger).replacements,
    ).toMatchObject([{ labels: RECORD.labels, taints: RECORD.taints }])
  })

  test('one in another group freezes the rotation', () => {
    expect(planNodeOperation(rotation([aMember('w1'), successor({}, 'other')]), T0).actions).toMatchObject([
      { status: { operation: { freeze: { reason: 'WrongGroup' } } } },
    ])
  })
})

describe('labels and taints', () => {
  const old = aMember('w1', {
    node: {
      labels: {
        disk: 'ssd',
        'node-role.kubernetes.io/ingress': '',
        'kubernetes.io/os': 'linux',
        'eks.amazonaws.com/nodegroup-image': 'ami-1',
        'topology.rook.io/rack': 'r1',
        'openebs.io/nodeid': 'w1',
        'kobe.kunobi.ninja/rotation': 'old',
      },
      taints: [
        DEDICATED,
        { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' },
        { key: 'ToBeDeletedByClusterAutoscaler', effect: 'NoSchedule' },
      ],
    },
  })

  test('only those that steer pods are inherited; in a scaling group they are named as lost', () => {
    expect(inheritanceOf(old)).toEqual({
      labels: { disk: 'ssd', 'node-role.kubernetes.io/ingress': '' },
      taints: [DEDICATED],
    })
    expect(describeInheritance([old], true)).toMatch(/^replacements lose label disk=ssd, .*taint dedicated:NoSchedule/)
  })

  test('are carried over before the predecessor is touched, without overwriting any', () => {
    const { actions } = planNodeOperation(rotation([old, successor({ labels: { disk: 'nvme' }, taints: [] })]), T0)
    expect(actions).toEqual([
      expect.objectContaining({ kind: 'CarryOver', node: 'w9', labels: {}, taints: [DEDICATED] }),
    ])
  })

  test('stay in the ledger for a replacement that joins after its batch', () => {
    expect(settledLedger(rotation([successor({ labels: {} })])).replacements).toEqual([RECORD])
    expect(settledLedger(rotation([successor({})])).replacements).toBeUndefined()
  })
})
