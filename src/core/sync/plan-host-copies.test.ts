/** The planners of everything but pods. */
import { describe, expect, test } from 'vitest'
import { actionLines, guestPod, hostCopyMeta, PLACE, SETTINGS } from '../../../test/support/fixtures/sync.ts'
import { meta, node } from '../../../test/support/fixtures/workloads.ts'
import { SECRETS } from '../../api/builtin/core.ts'
import type { Node } from '../../api/builtin/node.ts'
import type { PersistentVolumeClaim } from '../../api/builtin/storage.ts'
import { selectorMatches } from '../../base/label-selector.ts'
import { hostLabels } from './labels.ts'
import { hostName, SYNCED_LABEL } from './names.ts'
import type { Plan } from './plan.ts'
import { planBudget } from './plan-budget.ts'
import { planClaim } from './plan-claim.ts'
import { nodeOf, planNode } from './plan-node.ts'
import { planReference } from './plan-reference.ts'
import { allowedClasses, planStorageClass } from './plan-storage-class.ts'

// biome-ignore lint/suspicious/noExplicitAny: the tests reach into objects of any kind.
const created = ({ actions }: Plan): any => actions.find((one) => one.kind === 'Create')?.object

describe('a Secret', () => {
  test.each([
    ['kubernetes.io/service-account-token', 'Opaque'],
    ['kubernetes.io/dockerconfigjson', 'kubernetes.io/dockerconfigjson'],
  ])('of type %s has type %s on the host, and none of its annotations', (type, expected) => {
    const guest = { metadata: meta('s', { annotations: { 'kubernetes.io/service-account.name': 'default' } }), type }
    const hostCopy = created({ actions: planReference(SECRETS, { guest, host: undefined }, PLACE) })
    expect(hostCopy.type).toBe(expected)
    expect(JSON.stringify(hostCopy.metadata)).not.toContain('service-account')
  })
})

describe('a node', () => {
  const policy = { nodeSelector: { pool: 'guests' }, tolerations: [{ key: 'guests', operator: 'Exists' }] }
  const plan = (guest: Node | undefined, host: Node | undefined, hasPods = false) =>
    planNode({ guest, host, hasPods: () => hasPods, place: PLACE, settings: { ...SETTINGS, policy } })
  const shown = node('n1', { labels: { [SYNCED_LABEL]: 'true' } })

  test('shows few fields, no heartbeat, and only the taints that the pool does not tolerate', () => {
    const taints = ['guests', 'broken'].map((key) => ({ key, effect: 'NoSchedule' }))
    const host = node('n1', {
      labels: { pool: 'guests', cost: '9' },
      annotations: { a: 'b' },
      spec: { taints, providerID: 'id' },
    })
    const conditions = [{ type: 'Ready', status: 'True', lastHeartbeatTime: 'now' }]
    const hostCopy = created(plan(undefined, { ...host, status: { conditions, nodeInfo: { bootID: 'boot' } } }))
    expect(hostCopy.spec).toEqual({ taints: [taints[1]] })
    expect(hostCopy.metadata.labels).toMatchObject({ pool: 'guests' })
    expect(JSON.stringify(hostCopy)).not.toMatch(/cost|annotations|Heartbeat|boot/)
    expect(hostCopy.status.addresses).toEqual([{ type: 'InternalDNS', address: 'localhost' }])
  })

  test('says that a cordon of the guest is undone, but not that the host has ended its own', () => {
    const host = node('n1', { labels: { pool: 'guests' } })
    const reasons = (...keys: string[]) => {
      const spec = { unschedulable: true, taints: keys.map((key) => ({ key, effect: 'NoSchedule' })) }
      return plan({ ...shown, spec }, host).notes?.map(({ reason }) => reason)
    }
    expect([reasons(), reasons('node.kubernetes.io/unschedulable')]).toEqual([['CordonUndone'], []])
  })

  test('is kept by a pod that runs on it, and not by one that only names it', () => {
    const named = guestPod({ nodeName: 'n1' })
    expect([nodeOf(named), nodeOf({ ...named, status: { startTime: 'earlier' } })]).toEqual([[], ['n1']])
  })

  test.each<[string, Plan, string[]]>([
    ["outside of the pool's selector is not shown", plan(undefined, node('n1')), []],
    ['that the host no longer has is deleted', plan(shown, undefined), ['Delete guest Node']],
    ['stays while a pod is on it', plan(shown, undefined, true), []],
    ['that the guest created itself is left alone', plan(node('n1'), undefined), []],
  ])('%s', (_, planned, expected) => {
    expect(actionLines(planned)).toEqual(expected)
  })
})

describe('a claim', () => {
  const claim = (spec: object = {}): PersistentVolumeClaim => ({ metadata: meta('data'), spec })
  const plan = (guest: PersistentVolumeClaim, classes = ['standard', 'fast']) =>
    planClaim({ guest, host: undefined, standIns: [], classes, place: PLACE })

  test.each([undefined, ''])('with the class %j gets the default of the pool', (storageClassName) => {
    expect(created(plan(claim({ storageClassName }))).spec).toEqual({ storageClassName: 'standard' })
  })

  test.each([
    ['spec.volumeName', { volumeName: 'with-a-host-path' }],
    ['spec.selector', { selector: {} }],
    ['spec.dataSourceRef.namespace', { dataSourceRef: { kind: 'PersistentVolumeClaim', name: 'a', namespace: 'b' } }],
    ['spec.dataSource.kind', { dataSource: { kind: 'VolumeSnapshot', name: 'a' } }],
    ['"costly" (the pool allows: standard, fast)', { storageClassName: 'costly' }],
  ])('may not use %s', (text, spec) => {
    expect(plan(claim(spec))).toMatchObject({
      actions: [],
      notes: [{ reason: 'Refused', message: expect.stringContaining(text) }],
    })
  })

  test('is refused if the host has no default class and the pool names none', () => {
    expect(plan(claim(), []).notes?.[0]?.message).toContain('the pool allows: none')
  })

  test('clones only a claim of its own namespace', () => {
    const dataSource = { kind: 'PersistentVolumeClaim', name: 'origin' }
    expect(created(plan(claim({ dataSource }))).spec.dataSource.name).toBe(hostName('default', 'origin'))
  })

  test('has no owner on the host, whose deletion would take the data', () => {
    expect(created(plan(claim())).metadata.ownerReferences).toEqual([])
  })

  test('warns of a stand-in that is set to Retain, and sets it back', () => {
    const guest = claim()
    const host = { metadata: hostCopyMeta(guest), spec: {}, status: { phase: 'Bound' } }
    const bound = { guest, host, classes: [], place: PLACE }
    const standIn = created(planClaim({ ...bound, standIns: [] }))
    expect(planClaim({ ...bound, standIns: [standIn] }).notes).toEqual([])
    const retained = { ...standIn, spec: { ...standIn.spec, persistentVolumeReclaimPolicy: 'Retain' } }
    const { actions, notes } = planClaim({ ...bound, standIns: [retained] })
    expect(actions[0]).toMatchObject({
      object: retained,
      spec: { persistentVolumeReclaimPolicy: 'Delete' },
    })
    expect(notes).toMatchObject([{ reason: 'NotRetained' }])
  })

  test('that the host has lost is reported, and gets no empty volume', () => {
    expect(plan(claim({ volumeName: 'pvc-uid-data' }))).toMatchObject({
      actions: [{ kind: 'PatchStatus', status: { phase: 'Lost' } }],
      notes: [{ reason: 'ClaimLost' }],
    })
  })
})

test("a StorageClass is shown without its parameters, and the pool's first is the default", () => {
  const host = { metadata: meta('fast'), provisioner: 'csi', parameters: { key: 'secret' } }
  expect(allowedClasses({}, [host])).toEqual([])
  const hostCopy = created(
    planStorageClass({ guest: undefined, host }, allowedClasses({ storageClasses: ['fast'] }, [host])),
  )
  expect(hostCopy).toMatchObject({
    metadata: { annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  })
  expect(hostCopy).not.toHaveProperty('parameters')
})

describe('a budget', () => {
  const guest = { metadata: meta('web'), spec: { selector: {}, maxUnavailable: '25%' } }

  test('becomes an absolute number, and selects only the pods of its namespace', () => {
    const status = { observedGeneration: 1, desiredHealthy: 3, expectedPods: 4 }
    const { spec } = created(planBudget({ guest: { ...guest, status }, host: undefined }, PLACE))
    expect(spec).toEqual({ minAvailable: 3, selector: expect.anything() })
    expect(['default', 'other'].map((one) => selectorMatches(spec.selector, hostLabels(one)))).toEqual([true, false])
  })

  const known = { observedGeneration: 1, expectedPods: 4, desiredHealthy: 3 }
  const failed = {
    type: 'DisruptionAllowed',
    status: 'False',
    reason: 'SyncFailed',
    message: '',
    lastTransitionTime: '',
  }

  test.each([
    ['has not worked it out', { ...known, observedGeneration: 0 }],
    ['expects no pods', { ...known, expectedPods: 0, desiredHealthy: 0 }],
    ['cannot read the scale of an owner', { ...known, conditions: [failed] }],
  ])('allows no eviction on the host while the guest %s', (_, status) => {
    const { spec } = created(planBudget({ guest: { ...guest, status }, host: undefined }, PLACE))
    expect(spec.minAvailable).toBe(1_000_000)
  })
})
