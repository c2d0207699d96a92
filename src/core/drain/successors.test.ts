import { expect, test } from 'vitest'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DrainObserved } from './model.ts'
import { DEFAULT_DRAIN_POLICY } from './model.ts'
import { planDrain } from './plan-drain.ts'
import { unservedClaims } from './successors.ts'

const database = (name: string, ready = 'True'): TrimmedPod => ({
  metadata: {
    name,
    namespace: 'db',
    uid: name,
    labels: { app: 'db' },
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true }],
  },
  spec: { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }] },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: ready }] },
})

const policy = { ...DEFAULT_DRAIN_POLICY, awaitSuccessors: true }
const node = { name: 'n1', reachable: true, machineOff: false }
const empty = {
  node,
  policy,
  pods: [],
  budgets: [],
  daemonSets: new Set<string>(),
  attachedClaims: new Set<string>(),
  memory: new Map(),
}
const drain = (changes: Partial<DrainObserved>, now = 0) =>
  planDrain({ ...empty, startedAt: 0, operationDeadline: 1_800_000, ...changes }, now)

test('the next stateful pod, and the end of the drain, wait for the successor to be Ready', () => {
  const waiting = { ...database('b', 'False'), spec: { ...database('b').spec, nodeName: 'n1' } }
  const withSuccessor = (pod: TrimmedPod) => ({
    unservedClaims: unservedClaims(['db/a', 'db/b'], [pod, waiting], new Set(['n1'])),
  })
  const starting = withSuccessor(database('a', 'False'))
  const ready = withSuccessor(database('a'))
  expect(drain({ ...starting, pods: [database('b')] }).actions).toEqual([])
  expect(drain({ ...ready, pods: [database('b')] }).actions).toMatchObject([{ kind: 'Evict' }])
  expect(drain(starting).message).toContain('no new pod is Ready with the claim db/a')
  expect(drain(ready).outcome).toBe('Drained')
  expect(drain({ ...starting, policy: { ...policy, onTimeout: 'Force' } }, policy.timeoutMs).outcome).toBe('Drained')
})

test('a pod matched as a long job is evicted only at its deadline', () => {
  const job = { pods: [database('a')], policy: { ...policy, longJobLabels: { app: 'db' }, longJobsUntil: 1_000 } }
  expect([drain(job, 999).actions, drain(job, 1_000).actions]).toMatchObject([[], [{ kind: 'Evict' }]])
})
