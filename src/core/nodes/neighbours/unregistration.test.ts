import { expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import { aMember, heldNodes, observedNodes } from '../../../../test/support/fixtures/node-builders.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import type { ManagedClusterObserved, NodesObserved } from '../model.ts'
import { cleanUpNodes, cleanUpObstacle, needsFinalizer } from './unregistration.ts'

const deleted = ({ cluster, ...facts }: NodesObserved): ManagedClusterObserved => ({
  ...facts,
  operations: [],
  cluster: { ...cluster, metadata: { ...cluster.metadata, deletionTimestamp: formatTimestamp(T0) } },
})

const LEFT_BEHIND = [
  aMember('w1', { node: { ready: false, cordon: 'ours', mark: 'boot-1' } }),
  aMember('w2', { node: { cordon: 'foreign', guards: { loadBalancers: 'foreign', scaleDown: 'ours' } } }),
  aMember('w3', { node: { cordon: 'foreign', guards: { loadBalancers: 'foreign', scaleDown: 'foreign' } } }),
]

test('the finalizer exists only while there is something to clean up', () => {
  const idle = deleted(observedNodes([aMember('w1')]))
  expect([needsFinalizer(idle, false), needsFinalizer(idle, true)]).toEqual([false, true])
  expect(needsFinalizer(deleted(heldNodes([])), false)).toBe(true)
  expect(needsFinalizer(deleted(observedNodes(LEFT_BEHIND)), false)).toBe(true)
})

test('what earlier operations left is taken off, unless a second registration is at work', () => {
  expect(cleanUpNodes(deleted(observedNodes(LEFT_BEHIND)))).toMatchObject([
    { kind: 'ReleaseNode', node: 'w1', uncordon: true },
    { kind: 'GuardNode', node: 'w2', remove: ['scaleDown'] },
  ])
  expect(cleanUpNodes(deleted(observedNodes(LEFT_BEHIND, { duplicates: [heldNodes([]).cluster] })))).toEqual([])
})

test('an unreachable cluster is named with a deadline, and one that is still being read has none', () => {
  const unreachable = { nodesKnown: false, nodesError: 'connection refused' }
  expect(cleanUpObstacle(deleted(observedNodes([], unreachable)))).toEqual({
    message: expect.stringContaining('connection refused'),
    giveUpAt: T0 + 120_000,
  })
  expect(cleanUpObstacle(deleted(heldNodes([], { over: unreachable })))?.giveUpAt).toBe(T0 + 1_800_000)
  expect(cleanUpObstacle(deleted(observedNodes([], { nodesKnown: false })))).toEqual({ message: expect.any(String) })
})
