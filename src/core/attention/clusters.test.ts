import { expect, test } from 'vitest'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperation } from '../../api/v1alpha1/node-operation.ts'
import { clusterAttention } from './clusters.ts'

const since = '1970-01-01T00:00:00Z'
const hold = (kind: string) => ({ hold: { kind, since, cause: 'why' } })
const failed = { phase: 'Failed', startedAt: since, finishedAt: since }
const blocked = { policy: { waiting: { stall: { blocked: true, since, message: 'why' } } } }

test.for<[string, object, object, number, string[]]>([
  ['a short pause', {}, hold('Paused'), 4, []],
  ['a long pause', {}, hold('Paused'), 5, ['warning hold']],
  ['a bake time', { operation: { type: 'Rollout' } }, hold('Waiting'), 60, []],
  [
    'a long wait for health',
    { operation: { type: 'Rollout', holdSince: since } },
    hold('Waiting'),
    5,
    ['warning hold'],
  ],
  ['a failure, which also blocks automatic work', blocked, failed, 60, ['warning outcome']],
  [
    'failed nodes after an operation on others',
    { lastOperation: { phase: 'Cancelled' }, lastError: 'why', failedNodes: ['a'] },
    {},
    1,
    ['warning earlier-failure'],
  ],
  ['a refused request', {}, { phase: 'Failed', finishedAt: since }, 1, []],
  ['a failure a day later', blocked, failed, 1441, ['warning policy']],
  [
    'a node that was left out',
    {},
    { finishedAt: since, result: { leftOut: [{ reason: 'Why' }] } },
    1,
    ['note left-out/Why'],
  ],
  [
    "Kobe's freeze after its operation",
    { freezes: [{ name: 'kobe-autofreeze-a', reason: 'why' }] },
    {},
    1,
    ['warning freeze/kobe-autofreeze-a'],
  ],
])('%s', ([, status, progress, minutes, expected]) => {
  const cluster = { metadata: { name: 'a' }, spec: { policy: {} }, status } as ManagedCluster
  const operation = {
    metadata: { name: 'op' },
    spec: { type: 'Rollout', clusterRef: { name: 'a' } },
    status: progress,
  } as NodeOperation
  const entries = clusterAttention(cluster, operation, minutes * 60_000)
  expect(entries.map(({ severity, name }) => name.replace('cluster/a/', `${severity} `))).toEqual(expected)
})
