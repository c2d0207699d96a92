import { expect, it } from 'vitest'
import { withNodeOperationDefaults } from '../../api/v1alpha1/defaults.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import type { NodeOperationStatus } from '../../api/v1alpha1/node-operation.ts'
import { operationView } from './operation-view.ts'

const SINCE = '2026-01-01T00:00:00Z'
const NOW = Date.parse(SINCE)
const at = (name: string, step: 'Verifying' | 'Failed' | 'Skipped') => ({ name, group: 'workers', step, since: SINCE })
const view = (status: NodeOperationStatus, now = NOW, cluster?: ManagedCluster) =>
  operationView(
    withNodeOperationDefaults({
      metadata: { name: 'r', namespace: 'n', uid: 'u' },
      spec: { type: 'Rollout', clusterRef: { name: 'prod' } },
      status,
    }),
    now,
    cluster,
  )
const nodes = [at('a', 'Verifying'), at('b', 'Failed'), at('c', 'Skipped')]

it('of a run that has ended names no node that it was working on when it was seen last', () => {
  expect(view({ phase: 'Succeeded', nodes }).nodes.map(({ name }) => name)).toEqual(['b', 'c'])
  expect(view({ phase: 'Running', nodes }).nodes).toHaveLength(3)
  for (const phase of ['Failed', 'Cancelled'] as const) expect(view({ phase, nodes }).nodes).toHaveLength(2)
})

it('reports the remaining time, which is never negative', () => {
  const eta = '2026-01-01T00:01:00Z'
  expect(view({ phase: 'Running', eta })).toMatchObject({ eta, etaMs: 60_000 })
  expect(view({ phase: 'Running', eta }, NOW + 120_000)).toMatchObject({ etaMs: 0 })
  expect(view({ phase: 'Running' })).not.toHaveProperty('etaMs')
})

it('includes the last error only for a failed run', () => {
  const message = 'DrainFailed: worker-1: budget web'
  expect(view({ phase: 'Failed', message })).toMatchObject({ lastError: message, ended: true })
  expect(view({ phase: 'Running', message })).not.toHaveProperty('lastError')
  expect(view({})).toMatchObject({ phase: 'Pending', ended: false, nodes: [] })
})

it('advises --resume only while no later operation has started, which that would continue', () => {
  const failed = { phase: 'Failed', startedAt: SINCE, finishedAt: '2026-01-01T00:05:00Z' } as const
  const remedyAfter = (uid: string, finishedAt: string) =>
    view(failed, NOW, { status: { lastOperation: { name: 'other', uid, finishedAt } } } as ManagedCluster).remedy
  expect(remedyAfter('u', failed.finishedAt)).toContain('`kobe node rollout prod --resume`')
  expect(remedyAfter('earlier', SINCE)).toContain('--resume')
  expect(remedyAfter('later', '2026-01-01T00:09:00Z')).toBe(
    'see `kobe node status prod`, because other has started since',
  )
})

it('marks a request that failed before it started as refused, and keeps its phase', () => {
  expect(view({ phase: 'Failed' })).toMatchObject({ phase: 'Failed', refused: true })
  expect(view({ phase: 'Failed', startedAt: SINCE })).not.toHaveProperty('refused')
})
