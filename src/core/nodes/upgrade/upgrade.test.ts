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
} from '../../../../test/support/fixtures/node-builders.ts'
import type { ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import { planManagedCluster } from '../cluster/plan-managed-cluster.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { HookJob } from '../hook-facts.ts'
import type { ClusterNode, NodesObserved } from '../model.ts'
import { compareVersions, comparisonOf, isBehind, sameVersion } from '../state/version.ts'

const [OLD, NEW] = ['v1.33.4', 'v1.34.3']
const at = (kubeletVersion: string, name: string, over: MemberOptions = {}) =>
  aMember(name, { ...over, node: { kubeletVersion, ...over.node } })
const controls = (version: string) => ['c1', 'c2', 'c3'].map((name) => at(version, name))
const workers = (version: string) => ['w1', 'w2'].map((name) => at(version, name))
const ALL_OLD = [...controls(OLD), ...workers(OLD)]
const HALF_DONE = [...controls(NEW), ...workers(OLD)]
const FACTS = { serverVersion: OLD, ungroupedNodes: [], removedApiUses: [] }
const DRAINED = { node: { mark: 'boot-1', cordon: 'ours' }, drain: { outcome: 'Drained', message: '' } } as const

function request(
  members: readonly ClusterNode[],
  spec: HeldOptions['operation'] = {},
  over: Partial<NodesObserved> = {},
) {
  const operation = aNodeOperation({ type: 'Upgrade', version: '1.34.3', ...spec })
  const capabilities = { ...CAN_RESTART, upgrade: true }
  return planNodeOperation(observedNodes(members, { operation, capabilities, upgrade: FACTS, ...over }), T0)
}

function pass(members: readonly ClusterNode[], options: HeldOptions = {}, now = T0) {
  const lock = { type: 'Upgrade' as const, wanted: [], ...options.lock }
  return planNodeOperation(
    heldNodes(members, { ...options, lock, operation: { type: 'Upgrade', version: '1.34.3' } }),
    now,
  )
}

const inState = (status: ManagedClusterStatus) => ({ cluster: aManagedCluster({}, status) })
const refused = (text: string) => ({ actions: [], status: { phase: 'Failed', message: expect.stringContaining(text) } })
const stores = (operation: object) => ({ actions: [{ kind: 'SetCluster', status: { operation } }] })
const STARTS = { actions: [{ status: { state: 'Upgrading' } }] }

describe('versions compare exactly', () => {
  test.for([
    ['1.28.1', '1.28.10', false],
    ['v1.28.1', '1.28.1', true],
    ['v1.28.1+k3s1', '1.28.1', true],
    ['v1.31.2-eks-1a2b', '1.31.2', true],
    ['v1.31.2-gke.100', '1.31.2', true],
    ['v1.28.1+k3s1', '1.28.1+k3s2', false],
    ['v1.28.1+rke2r1', '1.28.1+rke2r10', false],
    ['v1.28.1+k3s1', '1.28.1+rke2r1', false],
    ['v1.28.1', '1.28.1+k3s2', true],
    ['v1.28.1+build.1', '1.28.1+build.2', true],
    ['1.28.1-rc.1', '1.28.1', false],
    ['warning\nv1.28.1', '1.28.1', false],
    ['1.28', '1.28', false],
  ] as const)('%j and %j', ([left, right, expected]) => {
    expect(sameVersion(left, right)).toBe(expected)
  })

  test('by number, with prereleases first', () => {
    const sorted = ['1.9.9', '1.28.0-rc.2', '1.28.0-rc.10', '1.28.0', '1.28.2', '1.28.10']
    expect(sorted.toReversed().sort(compareVersions)).toEqual(sorted)
  })

  test('a node that comes back at 1.34.30 has not reached 1.34.3', () => {
    const { status } = pass([at('v1.34.30', 'w1', DRAINED), at(OLD, 'w2')], {
      batch: [{ name: 'w1', upgrade: 'Node' }],
    })
    expect(status.nodes).toMatchObject([{ step: 'Upgrading', message: expect.stringContaining('reports v1.34.30') }])
  })
})

test('a revision of k3s or RKE2 counts, except with CloudStack', () => {
  const [member, older] = [at(`${NEW}+rke2r2`, 'c1'), { version: `${NEW}+rke2r1` }]
  expect(isBehind(member, `${NEW}+rke2r10`)).toBe(true)
  expect(request(controls(`${NEW}+rke2r2`), older)).toMatchObject(refused('would downgrade c1'))
  const cluster = aManagedCluster({ provider: { type: 'cloudstack' } }, { state: 'Running' })
  expect(isBehind({ ...member, ...comparisonOf(cluster) }, `${NEW}+rke2r10`)).toBe(false)
  expect(request(controls(`${NEW}+rke2r2`), older, { cluster })).toMatchObject(STARTS)
})

test('every control node that is behind is checked before the first is claimed', () => {
  const hookJobs = new Map<string, HookJob>()
  const upgrade = { image: 'upgrade', checkArgs: ['check'], timeout: '10m' }
  const reboot = { command: ['reboot'], image: 'busybox', namespace: 'kube-system', timeout: '5m', upgrade }
  const plan = () =>
    pass([at(NEW, 'c1'), ...ALL_OLD.slice(1)], { spec: { provider: { type: 'reboot', reboot } }, over: { hookJobs } })
  function end(state: HookJob['state']) {
    const { job, node } = plan().actions.find((action) => action.kind === 'CreateJob')!
    hookJobs.set(job.metadata.name!, { state, node, message: 'said no' })
    return `${node} ${job.spec?.template.spec?.containers[0]?.args}`
  }
  expect([end('Succeeded'), end('Failed')]).toEqual(['c2 check', 'c3 check'])
  expect(plan()).toMatchObject(stores({ outcome: { message: 'c3: the check before the upgrade said no' } }))
  hookJobs.clear()
  end('Succeeded')
  end('Succeeded')
  expect(plan().status.message).toBe('next: c2')
})

test('a worker that would skip a minor version is upgraded with a warning, as no other way leads it forward', () => {
  const plan = request([...controls(OLD), at('v1.32.9', 'w1'), at(OLD, 'w2')])
  expect(plan).toMatchObject(STARTS)
  expect(plan.notes.filter(({ level }) => level === 'Warning')).toMatchObject([
    {
      reason: 'VersionSkew',
      message: expect.stringContaining('skips a minor version for w1 (v1.32.9), which kubeadm'),
    },
  ])
})

describe('refusals', () => {
  test.for([
    ['1.34', 'not a full Kubernetes version'],
    ['1.34.3; true', 'not a full Kubernetes version'],
    ['1.33.3', 'would downgrade c1 (v1.33.4)'],
    ['1.35.0', 'upgrade to 1.34 first'],
  ] as const)('version %s', ([version, text]) => {
    expect(request(ALL_OLD, { version })).toMatchObject(refused(text))
  })

  test('a kubelet may lag three minor versions and no more, also outside the groups', () => {
    expect(request([...controls(OLD), ...workers('v1.31.0')])).toMatchObject(STARTS)
    expect(request([...controls(OLD), ...workers('v1.30.9')])).toMatchObject(refused('kubelet of w1 (v1.30.9)'))
    const upgrade = { ...FACTS, ungroupedNodes: [{ name: 'edge', version: 'v1.30.0', isControl: false }] }
    expect(request(ALL_OLD, {}, { upgrade })).toMatchObject(refused('kubelet of edge'))
  })

  test('workers do not overtake a hosted control plane', () => {
    expect(request(workers(OLD))).toMatchObject(refused('newer than the API server (v1.33.4)'))
    expect(request(workers(OLD), {}, { upgrade: { ...FACTS, serverVersion: 'v1.34.1-eks-1' } })).toMatchObject(STARTS)
  })

  test('kubelets do not overtake the version that the API server emulates', () => {
    const upgrade = { ...FACTS, emulatedMinor: 33 }
    expect(request(ALL_OLD, {}, { upgrade })).toMatchObject(refused('set to emulate 1.33'))
    expect(request(ALL_OLD, { version: '1.33.5' }, { upgrade })).toMatchObject(STARTS)
  })

  test('a single control node needs allowApiDowntime', () => {
    const members = [at(OLD, 'c1'), ...workers(OLD)]
    expect(request(members)).toMatchObject(refused('allowApiDowntime'))
    expect(request(members, { allowApiDowntime: true })).toMatchObject(STARTS)
  })

  test('strategy Replace, and a provider that cannot upgrade', () => {
    expect(request(ALL_OLD, { strategy: 'Replace' })).toMatchObject(refused('works in place'))
    expect(request(ALL_OLD, {}, { capabilities: CAN_RESTART })).toMatchObject(refused('cannot upgrade machines'))
  })

  test('a check that cannot be made does not pass', () => {
    expect(request(ALL_OLD, {}, { upgrade: { ...FACTS, removedApiError: 'forbidden' } })).toMatchObject(
      refused('forbidden'),
    )
    for (const over of [{ nodesKnown: false }, { upgradeError: 'timeout' }])
      expect(request(ALL_OLD, {}, over)).toMatchObject({ actions: [], status: { phase: 'Pending' } })
  })
})

describe('resuming', () => {
  test('the target is recorded with the claim', () => {
    expect(request(ALL_OLD).actions).toMatchObject([{ status: { upgrade: { version: NEW } } }])
  })

  test.for(['Alert', 'Running'] as const)('from %s only with the recorded target', (state) => {
    const failed = inState({ state, upgrade: { version: NEW } })
    expect(request(HALF_DONE, {}, failed)).toMatchObject(STARTS)
    expect(request(HALF_DONE, { version: '1.34.30' }, failed)).toMatchObject(refused('v1.34.3 is unfinished'))
    expect(request(HALF_DONE, { version: '1.34.30', allowNewTarget: true }, failed)).toMatchObject(STARTS)
  })

  test('from Alert only a real upgrade, with all machines running', () => {
    const failed = inState({ state: 'Alert', upgrade: { version: NEW } })
    expect(request(controls(NEW), {}, failed)).toMatchObject(refused('no upgrade to 1.34.3 to resume'))
    expect(request([...HALF_DONE, at(OLD, 'w3', { machine: { state: 'Stopped' } })], {}, failed)).toMatchObject(
      refused('start w3'),
    )
  })

  test('without a record, nodes at the target prove an earlier attempt', () => {
    expect(request(HALF_DONE, {}, inState({ state: 'Alert' }))).toMatchObject(STARTS)
    expect(request(ALL_OLD, {}, inState({ state: 'Alert' }))).toMatchObject(refused('the cluster is Alert'))
  })

  test('the record lapses if no node was changed', () => {
    const scan = (members: readonly ClusterNode[]) =>
      planManagedCluster(
        { ...observedNodes(members, inState({ state: 'Running', upgrade: { version: NEW } })), operations: [] },
        T0,
      ).status
    expect(scan(ALL_OLD).upgrade).toBeUndefined()
    expect(scan(HALF_DONE)).toMatchObject({ version: OLD, upgrade: { version: NEW } })
  })
})

describe('progress', () => {
  test('the next node waits until every node is Ready', () => {
    const plan = pass([at(NEW, 'w1', { node: { ready: false } }), at(OLD, 'w2')])
    expect(plan.status.message).toContain('not Ready: w1')
    expect(plan).not.toMatchObject(stores({ batch: {} }))
  })

  test('a node is done only by the record of its provider, by its kubelet, and Ready', () => {
    const next = (w1: ClusterNode) => pass([w1, at(NEW, 'w2')]).status.message
    expect(next(at(NEW, 'w1', { machine: { kubernetesVersion: OLD } }))).toBe('next: w1')
    expect(next(at(OLD, 'w1', { machine: { kubernetesVersion: NEW } }))).toBe('next: w1')
    expect(next(at(NEW, 'w1', { node: { ready: false } }))).toContain('not Ready: w1')
    expect(next(at(NEW, 'w1', { machine: { kubernetesVersion: NEW } }))).toBe('every node was up to date')
  })

  test('the cluster-wide step is not repeated once a control node is done', () => {
    const stage = (c1: string) => pass([at(c1, 'c1'), at(OLD, 'c2', DRAINED), at(OLD, 'c3')], { batch: ['c2'] })
    expect(stage(OLD)).toMatchObject(stores({ batch: { nodes: [{ upgrade: 'Cluster' }] } }))
    expect(stage(NEW)).toMatchObject(stores({ batch: { nodes: [{ upgrade: 'Node' }] } }))
  })

  test('no worker goes while a control node is left out', () => {
    const plan = pass([...HALF_DONE, at(OLD, 'c4', { node: { doNotDisrupt: true } })])
    expect(plan).toMatchObject(stores({ outcome: { phase: 'Failed', reason: 'VersionSkew' } }))
  })

  test('external etcd machines are not upgraded', () => {
    expect(pass([...['e1', 'e2', 'e3'].map((name) => aMember(name)), ...ALL_OLD]).status.message).toBe('next: c1')
  })

  test('an upgrade that cannot enter Upgrading changes nothing', () => {
    expect(request(ALL_OLD, {}, inState({ state: 'Stopped' }))).toMatchObject(refused('the cluster is Stopped'))
  })

  test('a failed upgrade uncordons its node before it ends, unless the provider may still be at work', () => {
    const failed = (reason: string) =>
      pass([at(OLD, 'w1', DRAINED), at(OLD, 'w2')], {
        batch: [{ name: 'w1', bootId: 'boot-1', upgrade: 'Node', failed: { reason, message: '' } }],
      })
    expect(failed('ProviderRefused').actions).toMatchObject([{ kind: 'ReleaseNode', uncordon: true }])
    expect(failed('NodeTimeout')).toMatchObject(stores({ outcome: { phase: 'Failed' } }))
  })
})
