import { describe, expect, it } from 'vitest'
import { at, meta, NOW, pod, summary, template } from '../../../../test/support/fixtures/workloads.ts'
import { REPLICATION_CONTROLLERS, type ReplicaSet } from '../../../api/builtin/apps.ts'
import type { Pod } from '../../../api/builtin/pod.ts'
import { planReplicaSet } from './plan-replica-set.ts'

function replicaSet(replicas: number, spec: Partial<ReplicaSet['spec']> = {}): ReplicaSet {
  return { metadata: meta('web'), spec: { replicas, selector: {}, template: template(), ...spec } }
}

const plan = (replicas: number, pods: Pod[], spec: Partial<ReplicaSet['spec']> = {}) =>
  planReplicaSet({ replicaSet: replicaSet(replicas, spec), pods }, NOW)

describe('a ReplicaSet', () => {
  it('creates the missing pods', () => {
    expect(summary(plan(3, [pod('a')]))).toEqual(['create Pod web-*', 'create Pod web-*'])
  })

  it('does not count finished or terminating pods', () => {
    const pods = [pod('failed', { phase: 'Failed' }), pod('going', { deleting: true })]
    expect(summary(plan(1, pods))).toEqual(['create Pod web-*'])
    expect(plan(1, pods).status).toMatchObject({ replicas: 0, terminatingReplicas: 1 })
  })

  it('makes at most 100 pods at once', () => {
    expect(plan(1000, []).actions).toHaveLength(100)
  })

  it('reports the first refusal of its pods until a pass succeeds', () => {
    const refused = plan(2, [pod('a')]).statusIfRefused?.('first')
    expect(refused).toMatchObject({ readyReplicas: 1, conditions: [{ type: 'ReplicaFailure', message: 'first' }] })
    const next = planReplicaSet(
      { replicaSet: { ...replicaSet(2), status: { ...refused } }, pods: [pod('a')] },
      NOW + 5000,
    )
    expect(next.statusIfRefused?.('second')).toEqual(refused)
    expect(next.status).not.toHaveProperty('conditions')
  })

  const victims: Array<[string, Pod[], string]> = [
    ['without a node', [pod('a'), pod('b', { node: '', phase: 'Pending' })], 'b'],
    ['pending', [pod('a'), pod('b', { phase: 'Pending' })], 'b'],
    ['not ready', [pod('a'), pod('b', { ready: false })], 'b'],
    ['cheaper', [pod('a'), pod('b', { annotations: { 'controller.kubernetes.io/pod-deletion-cost': '-5' } })], 'b'],
    [
      'with more siblings on its node',
      [pod('a', { node: 'n1' }), pod('b', { node: 'n2' }), pod('c', { node: 'n2' })],
      'b',
    ],
    ['ready for a shorter time', [pod('a', { readySince: at(-90_000) }), pod('b', { readySince: at(-1_000) })], 'b'],
    ['younger', [pod('a', { created: at(-90_000) }), pod('b', { created: at(-1_000) })], 'b'],
  ]
  it.each(victims)('removes first the pod that is %s', (_, pods, name) => {
    expect(summary(plan(pods.length - 1, pods))).toEqual([`delete Pod ${name}`])
  })

  it('counts pods as available after minReadySeconds, and requeues for the rest', () => {
    const pods = [
      pod('a', { readySince: at(-60_000) }),
      pod('b', { readySince: at(-10_000) }),
      pod('c', { ready: false }),
    ]
    const { status, requeueAfterMs } = plan(3, pods, { minReadySeconds: 30 })
    expect(status).toMatchObject({ replicas: 3, readyReplicas: 2, availableReplicas: 1 })
    expect(requeueAfterMs).toBe(20_000)
  })
})

it('a ReplicationController owns the pods that it creates', () => {
  const { actions } = planReplicaSet({ type: REPLICATION_CONTROLLERS, replicaSet: replicaSet(1), pods: [] }, NOW)
  expect(actions).toMatchObject([
    { object: { metadata: { ownerReferences: [{ apiVersion: 'v1', kind: 'ReplicationController', name: 'web' }] } } },
  ])
})
