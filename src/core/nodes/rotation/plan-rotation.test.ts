import { describe, expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import {
  aManagedCluster,
  aMember,
  aNodeOperation,
  CAN_RESTART,
  heldNodes,
} from '../../../../test/support/fixtures/node-builders.ts'
import { aTrigger, observedRotation } from '../../../../test/support/fixtures/rotation-builders.ts'
import type { ConfigMap } from '../../../api/builtin/core.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import type { NodeOperation } from '../../../api/v1alpha1/node-operation.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import { freezesFor } from '../state/freeze.ts'
import { rotationRefusal, targetGroups } from './check-rotation.ts'
import type { RotationObserved } from './model.ts'
import { planRotation } from './plan-rotation.ts'
import { ignoredTrigger, pendingTriggers } from './plan-triggers.ts'

const prod = aManagedCluster()
const held = heldNodes([]).cluster
const plan = (over: Partial<RotationObserved>, now = T0) =>
  planRotation(observedRotation({ triggerCheck: { groups: ['worker'] }, ...over }), now)

function operationOf(trigger: ConfigMap, uid = 'op-1', now = T0): NodeOperation {
  const { operation } = plan({ triggers: [trigger] }, now).actions.find((action) => action.kind === 'CreateOperation')!
  return aNodeOperation(operation.spec, { metadata: { ...operation.metadata, uid } })
}

const V2 = aTrigger('rotate', { image: 'v2' })
const V1 = aTrigger('rotate', { image: 'v1' }, { resourceVersion: '2' })

test('the state is Freeze by default and under any freeze, and Rotate while a rollout runs', () => {
  expect(plan({})).toEqual({ actions: [], notes: [], status: { state: 'Running', rotation: 'Freeze' } })
  expect(plan({ cluster: held }).status.rotation).toBe('Rotate')
  const freezes = [{ name: 'stop', reason: 'incident' }]
  expect(plan({ cluster: held, freezes }).status).toMatchObject({ rotation: 'Freeze', freezes })
  const { cluster } = heldNodes([], { spec: { policy: { freeze: { reason: 'incident' } } } })
  expect(plan({ cluster }).status.rotation).toBe('Freeze')
})

describe('triggers are ConfigMaps', () => {
  test('a rotate trigger sets pace, drain time and scope', () => {
    const data = {
      image: 'v2\n',
      maxSurge: '0',
      maxUnavailable: '10%',
      drainTimeout: '5m',
      nodeSelector: 'a.io/b=c, d=',
      zones: 'a, b',
      cordonAllOld: 'true',
    }
    expect(operationOf(aTrigger('rotate', data)).spec).toMatchObject({
      strategy: 'Replace',
      settingsStored: false,
      maxSurge: '0',
      maxUnavailable: '10%',
      drainTimeout: '5m',
      cordonAllOld: true,
      selector: { matchLabels: { 'a.io/b': 'c', d: '' }, zones: ['a', 'b'] },
    })
  })

  test.each([
    ['zone', 'a'],
    ['zones', ''],
    ['image', ' '],
    ['groups', ''],
    ['maxUnavailable', '0'],
    ['maxSurge', '-1'],
    ['drainTimeout', '5'],
    ['createdBefore', 'today'],
    ['nodeSelector', 'a!=b'],
    ['nodeSelector', 'a=b,a=c'],
    ['nodeSelector', ''],
    ['cordonAllOld', 'yes'],
  ])('%s: "%s" is refused by name', (key, value) => {
    expect(plan({ triggers: [aTrigger('rotate', { [key]: value })] })).toMatchObject({
      actions: [{ kind: 'RecordTrigger' }],
      notes: [{ reason: 'TriggerRefused', message: expect.stringContaining(key) }],
    })
  })

  test('a freeze works whatever else it contains', () => {
    expect(freezesFor(prod, [aTrigger('freeze', { resaon: 'x' }), V2])).toEqual([
      { name: 'freeze', reason: 'ConfigMap freeze exists' },
    ])
  })

  test('a trigger acts once per UID and data', () => {
    const { status } = plan({ triggers: [V2] }).actions.find((action) => action.kind === 'RecordTrigger')!
    const annotations = { [Annotation.triggerStatus]: status }
    const edited = aTrigger('rotate', { image: 'v3' }, { annotations })
    const recreated = aTrigger('rotate', { image: 'v2' }, { annotations, uid: 'new' })
    expect(pendingTriggers(prod, [aTrigger('rotate', { image: 'v2' }, { annotations }), edited, recreated])).toEqual([
      edited,
      recreated,
    ])
  })

  test('a lost record starts no second operation, but a return to earlier data does', () => {
    const operations = [operationOf(V2)]
    expect(plan({ triggers: [V2], operations }).actions).toMatchObject([{ kind: 'RecordTrigger' }])
    operations.push(operationOf(V1, 'op-2', T0 + 1))
    expect(plan({ triggers: [V2], operations }).actions[0]?.kind).toBe('CreateOperation')
  })

  test('of several pending triggers only the newest starts', () => {
    expect(plan({ triggers: pendingTriggers(prod, [V2, V1]) }).actions).toMatchObject([
      { trigger: V2, status: expect.stringContaining('Superseded') },
      { kind: 'CreateOperation' },
      { trigger: V1, status: expect.stringContaining('Accepted') },
    ])
  })

  test('a temporary obstacle does not use the trigger up', () => {
    const triggerCheck = { groups: [], refusal: { reason: 'NoData', message: 'down', temporary: true } }
    expect(plan({ triggers: [V2], triggerCheck })).toMatchObject({
      actions: [],
      notes: [{ reason: 'TriggerWaiting' }],
      requeueAfterMs: 10_000,
    })
  })
})

test.each([
  ['rotate', 'staging', 'for cluster staging'],
  ['freeze', 'staging', 'for cluster staging'],
  ['freeze', '', 'no key clusterName'],
  ['pause', 'prod', 'must be rotate or freeze'],
])('a %s trigger for "%s" is ignored with an Event', (kind, clusterName, why) => {
  const trigger = aTrigger(kind, { clusterName })
  expect([...pendingTriggers(prod, [trigger]), ...freezesFor(prod, [trigger])]).toEqual([])
  expect(ignoredTrigger(trigger, [prod])[0]?.message).toContain(why)
})

test('a new request supersedes the running rotation and waits for the cluster', () => {
  const [running, next] = [operationOf(V2), operationOf(V1, 'op-2', T0 + 1)]
  expect(plan({ cluster: held, operations: [running, next] }).actions).toEqual([
    { kind: 'SupersedeOperation', operation: running, by: next.metadata.name },
  ])
  const waiting = planNodeOperation({ ...observedRotation({ cluster: held }), operation: next }, T0)
  expect(waiting).toMatchObject({ actions: [], status: { phase: 'Pending' } })
})

test('a rollback stores the former image once it holds the cluster', () => {
  const operations = [operationOf(V1)]
  expect(plan({ operations }).actions).toEqual([])
  const [store, confirm] = plan({ cluster: held, operations }).actions
  expect(store?.kind === 'StoreSettings' && store.nodeGroups.map(({ settings }) => settings.image)).toEqual([
    undefined,
    undefined,
    'v1',
  ])
  expect(confirm?.kind).toBe('ConfirmSettings')
})

test('only groups with a selected node get the image', () => {
  const members = [aMember('c1'), aMember('w1', { node: { labels: { role: 'kubelet' } } })]
  expect(targetGroups(prod, members, { selector: { matchLabels: { role: 'kubelet' } } })).toEqual(['worker'])
})

test.each([
  ['a running rotation', { cluster: held, operations: [operationOf(V2)] }, {}, []],
  ['an unrelated operation', { cluster: held, operations: [aNodeOperation()] }, {}, ['ClusterBusy', true]],
  ['a provider outage', { machinesKnown: false }, {}, ['NoData', true]],
  ['a provider that cannot replace', { capabilities: CAN_RESTART }, {}, ['Unsupported', false]],
  ['an unknown zone', {}, { selector: { zones: ['z'] } }, ['SelectorRefused', false]],
  ['an unknown group', {}, { groups: ['nope'] }, ['SettingsRefused', false]],
])('a request is checked against %s', (_, over, request, expected) => {
  const refusal = rotationRefusal({ ...observedRotation(over), problems: new Map() }, { image: 'v2', ...request }, T0)
  expect(refusal ? [refusal.reason, refusal.temporary] : []).toEqual(expected)
})
