import { expect, test } from 'vitest'
import { type PodInput, placementPod } from '../../../test/support/fixtures/placement.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { isProtected } from './do-not-disrupt.ts'
import { verdictOf } from './filters.ts'
import { DEFAULT_DRAIN_POLICY } from './model.ts'

const OURS = 'kobe.kunobi.ninja/do-not-disrupt'
const KARPENTER = 'karpenter.sh/do-not-disrupt'
const AUTOSCALER = 'cluster-autoscaler.kubernetes.io/safe-to-evict'

test.each<[PodInput, boolean]>([
  [{ annotations: { [OURS]: '' } }, true],
  [{ annotations: { [OURS]: 'False' } }, false],
  [{ annotations: { [KARPENTER]: 'true' } }, true],
  [{ annotations: { [KARPENTER]: 'false' } }, false],
  [{ annotations: { 'karpenter.sh/do-not-evict': 'true' } }, true],
  [{ annotations: { [AUTOSCALER]: 'false' } }, true],
  [{ annotations: { [AUTOSCALER]: 'true' } }, false],
  [{ annotations: { [AUTOSCALER]: 'false', [OURS]: 'false' } }, false],
  [{ annotations: { [AUTOSCALER]: 'false' }, labels: { [Label.managedBy]: OPERATOR_NAME } }, false],
  [{ annotations: { [KARPENTER]: 'true' }, ownerKind: 'DaemonSet' }, false],
])('a pod with %j is protected: %s', (input, expected) => {
  expect(isProtected(placementPod('a', 'n1', input), 0)).toBe(expected)
})

test('a drain waits for a protected pod, unless its node is unreachable', () => {
  const pod = placementPod('a', 'n1', { annotations: { [OURS]: 'true' } })
  const on = (reachable: boolean) =>
    verdictOf(pod, {
      node: { name: 'n1', reachable, machineOff: false },
      pods: [pod],
      budgets: [],
      daemonSets: new Set(),
      policy: DEFAULT_DRAIN_POLICY,
      now: 0,
    })
  expect([on(true), on(false)]).toEqual([{ kind: 'wait', cause: 'DoNotDisrupt' }, { kind: 'evict' }])
})

test.each([
  [{}, 999, { kind: 'wait', cause: 'LongJob' }],
  [{}, 1_000, { kind: 'evict' }],
  [{ [OURS]: 'false' }, 0, { kind: 'evict' }],
])('a pod that is safe to evict on completion is a long job: with %j at %i, %j', (more, now, verdict) => {
  const pod = placementPod('a', 'n1', { annotations: { [AUTOSCALER]: 'on-completion', ...more } })
  const node = { name: 'n1', reachable: true, machineOff: false }
  const policy = { ...DEFAULT_DRAIN_POLICY, longJobsUntil: 1_000 }
  expect(verdictOf(pod, { node, pods: [pod], budgets: [], daemonSets: new Set(), policy, now })).toEqual(verdict)
})
