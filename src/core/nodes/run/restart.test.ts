import { expect, test } from 'vitest'
import { MINUTE, T0 } from '../../../../test/support/fixtures/builders.ts'
import {
  aManagedCluster,
  aMember,
  aNodeOperation,
  heldNodes,
  type MemberOptions,
  observedNodes,
  upToDate,
} from '../../../../test/support/fixtures/node-builders.ts'
import type { RestartRequest } from '../../../api/v1alpha1/rollout-fields.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'

function plan(restart: RestartRequest, { machine, node = {} }: MemberOptions, now = T0) {
  const members = [aMember('w1', { node, machine: { ...upToDate.machine, ...machine } }), aMember('w2', upToDate)]
  return planNodeOperation(heldNodes(members, { operation: { restart, selector: { names: ['w1'] } } }), now)
}

const REQUIRED: RestartRequest = {
  when: 'Required',
  conditions: ['KernelDeadlock'],
  annotations: ['example.com/reboot'],
}

test.each<[MemberOptions, boolean]>([
  [{}, false],
  [{ machine: { restartRequired: 'a marker file exists' } }, true],
  [{ node: { conditions: [{ type: 'RebootRequired', status: 'True' }] } }, true],
  [{ node: { conditions: [{ type: 'KernelDeadlock', status: 'True' }] } }, true],
  [{ node: { conditions: [{ type: 'KernelDeadlock', status: 'False' }] } }, false],
  [{ node: { annotations: { 'example.com/reboot': '' } } }, true],
  [{ node: { annotations: { 'example.com/reboot': 'false' } } }, false],
])('%j requests a restart: %s', (member, isRestarted) => {
  expect(plan(REQUIRED, member).status.message).toBe(isRestarted ? 'next: w1' : 'no node needed a restart')
})

test('a node that joined after the start is not restarted', () => {
  expect(plan({}, { node: { createdAt: new Date(T0 + MINUTE).toISOString() } }).status.message).toBe(
    'no node needed a restart',
  )
})

test('a provider that cannot tell is waited for; then the node is named', () => {
  const member = { machine: { restartUnknown: 'the probe is pending' } }
  expect(plan(REQUIRED, member).actions).toEqual([])
  expect(plan(REQUIRED, member, T0 + 2 * MINUTE).notes[0]).toMatchObject({ reason: 'RestartUnknown', level: 'Warning' })
})

test('a node that came back after its operation gave up counts as restarted', () => {
  const node = { mark: 'boot-1', markRestartId: 'kernel', cordon: 'ours' } as const
  expect(plan({ id: 'kernel' }, { node: { ...node, bootId: 'boot-2' } }).actions).toMatchObject([
    { kind: 'ReleaseNode', restartId: 'kernel' },
  ])
  expect(plan({ id: 'kernel' }, { node }).actions[0]).not.toHaveProperty('restartId')
})

test.each(['Rollout', 'Stop'] as const)('a provider that only restarts in place refuses a plain %s', (type) => {
  const capabilities = { restart: false, reboot: true, replace: false, changes: new Set<never>() }
  const { status } = planNodeOperation(
    observedNodes([aMember('w1')], { capabilities, operation: aNodeOperation({ type }) }),
    T0,
  )
  expect(status).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining('kobe node rollout prod --restart'),
  })
})

test('a retry right after a repair waits for the cluster to leave Recovering', () => {
  const cluster = aManagedCluster({}, { state: 'Recovering' })
  expect(planNodeOperation(observedNodes([aMember('w1')], { cluster }), T0)).toMatchObject({
    actions: [],
    status: { phase: 'Pending' },
  })
})

test.each<[string, MemberOptions, number, string[]]>([
  ['waits while the Job may still act', {}, 41, []],
  ['releases the node once the Job has expired', { machine: { state: 'Running' } }, 41, ['ReleaseNode']],
  ['releases a node that restarted late', { node: { bootId: 'boot-2' } }, 41, ['ReleaseNode']],
  ['ends when the node goes down', { node: { ready: false } }, 31, ['SetCluster']],
  ['ends even if the provider never gives up', {}, 42, ['SetCluster']],
])('an in-place restart that timed out %s', (_, { machine, node }, minutes, expected) => {
  const member = aMember('w1', {
    machine: { ...upToDate.machine, state: 'Starting', ...machine },
    node: { mark: 'boot-1', cordon: 'ours', ...node },
  })
  const observed = heldNodes([member], {
    spec: { nodeTimeout: '30m', provider: { type: 'reboot' } },
    operation: { restart: {} },
    batch: [{ name: 'w1', bootId: 'boot-1', before: {}, failed: { reason: 'NodeTimeout', message: 'too slow' } }],
    over: { hookJobs: new Map(), capabilities: { restart: false, reboot: true, replace: false, changes: new Set() } },
  })
  expect(planNodeOperation(observed, T0 + minutes * MINUTE).actions.map(({ kind }) => kind)).toEqual(expected)
})
