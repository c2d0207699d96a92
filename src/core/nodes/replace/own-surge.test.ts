/** A scaling group that rolls out a new template by itself has launched the surge before the rotation asks for it. */
import { expect, test } from 'vitest'
import { MINUTE, T0 } from '../../../../test/support/fixtures/builders.ts'
import {
  aMember,
  aNodeOperation,
  CAN_RESTART,
  type HeldOptions,
  heldNodes,
  observedNodes,
} from '../../../../test/support/fixtures/node-builders.ts'
import { Label } from '../../../api/v1alpha1/labels.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { ClusterNode } from '../model.ts'

const over = {
  capabilities: { ...CAN_RESTART, restart: false, replace: true, scalingGroups: true, ownedBy: 'Cluster API' },
  scalingGroups: [{ name: 'worker', size: 3, ownSurge: 1, settings: { image: 'b' } }],
}
const TAINTED = { labels: { [Label.rotation]: 'old' }, taints: [{ key: Label.rotation, effect: 'PreferNoSchedule' }] }
const worker = (name: string, image: string, createdAt: number, node: object) => ({
  ...aMember(name, { machine: { settings: { offering: 'v2', image }, createdAt }, node }),
  workload: { longJobs: [], tier: 0, stateful: false },
})
const OLD = ['w1', 'w2', 'w3'].map((name) => worker(name, 'a', T0 - 60 * MINUTE, TAINTED))
const ahead = (node: object = {}) =>
  worker('w4', 'b', T0 - MINUTE, { labels: { [Label.rotation]: 'updated' }, ...node })

/** Claims a batch, and returns the stored status and the pass that follows. */
function firstBatch(members: readonly ClusterNode[]) {
  const observed = heldNodes(members, { operation: { strategy: 'Replace', maxSurge: 3 }, over })
  const [claim] = planNodeOperation(observed, T0).actions.filter((action) => action.kind === 'SetCluster')
  const { status } = claim!
  return { status, next: planNodeOperation({ ...observed, cluster: { ...observed.cluster, status } }, T0) }
}

test('a batch is as large as the surge of the group, whose size stays', () => {
  const { status, next } = firstBatch([...OLD, ahead()])
  expect(status).toMatchObject({
    operation: { batch: { surge: true, nodes: [{ name: 'w1' }] } },
    surges: [{ peak: 3 }],
  })
  expect(next.actions).toMatchObject([{ status: { operation: { batch: { drainStartedAt: expect.any(String) } } } }])
})

test('no drain begins before the machine that was launched ahead exists and takes pods', () => {
  expect(firstBatch(OLD).next).toMatchObject({
    actions: [],
    status: { message: expect.stringContaining('yet to launch') },
  })
  const stuck = ahead({ taints: [{ key: 'network-not-ready', effect: 'NoSchedule' }] })
  expect(firstBatch([...OLD, stuck]).next.status.message).toContain('w4: it has the taint')
})

test('unregistering warns of a group that is left at its raised size', () => {
  const outcome = { phase: 'Cancelled', reason: 'Cancelled', message: 'cancelled' } as const
  const observed = heldNodes([ahead()], { operation: { strategy: 'Replace' }, lock: { outcome }, over })
  const { metadata, status } = observed.cluster
  const at = '2026-01-05T12:00:00Z'
  const cluster = {
    ...observed.cluster,
    metadata: { ...metadata, deletionTimestamp: at },
    status: { ...status, surges: [{ group: 'worker', size: 2, peak: 3, startedAt: at }] },
  }
  expect(planNodeOperation({ ...observed, cluster }, T0).notes).toMatchObject([
    { level: 'Warning', message: 'cancelled. left to you: group worker has size 3 instead of 2' },
  ])
})

const request = (spec: HeldOptions['operation']) =>
  planNodeOperation(observedNodes([...OLD, ahead()], { ...over, operation: aNodeOperation(spec) }), T0)

test('the group can grow meanwhile, but not shrink', () => {
  expect(request({ type: 'Scale', size: 6 }).actions).toMatchObject([{ status: { operation: { scale: { to: 6 } } } }])
  expect(request({ type: 'Scale', nodes: ['w1'] }).status.message).toContain('is rolling out a new template')
})

test('a cluster that another system owns is not destroyed', () => {
  expect(request({ type: 'Destroy' })).toMatchObject({ actions: [], status: { phase: 'Failed' } })
})
