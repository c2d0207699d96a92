import { expect, test } from 'vitest'
import { podOf } from '../../../test/support/fixtures/drain-grid.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import type { DisruptionBudget } from '../../api/builtin/policy.ts'
import { DEFAULT_DRAIN_POLICY } from './model.ts'
import { type PreviewInput, previewDrain } from './preview.ts'

const sized = (name: string, cpu: string, more: object = {}): TrimmedPod => {
  const pod = podOf('managed', name, name)
  return { ...pod, spec: { ...pod.spec, containers: [{ resources: { requests: { cpu } } }], ...more } }
}

const budget = (name: string, status: DisruptionBudget['status']): DisruptionBudget => ({
  metadata: { uid: `uid-${name}`, namespace: 'default', name, generation: 1 },
  spec: { selector: { matchLabels: { app: 'app' } } },
  status: { observedGeneration: 1, ...status },
})

const preview = (changes: Partial<PreviewInput>) =>
  previewDrain(
    {
      nodes: ['n1'],
      pods: [],
      budgets: [],
      daemonSets: new Set(['default/agent']),
      policy: DEFAULT_DRAIN_POLICY,
      ...changes,
    },
    0,
  )

test('counts the pods that are evicted and those that stay', () => {
  const pods = [podOf('managed', 'a', 'a'), podOf('daemon', 'b', 'b'), podOf('mirror', 'c', 'c')]
  expect(preview({ pods })).toMatchObject([{ node: 'n1', evicts: [pods[0]], stays: 2, findings: [] }])
})

test.each([
  [
    'a budget that wants all of its pods never allows it',
    [{ disruptionsAllowed: 0, expectedPods: 1, desiredHealthy: 1 }],
    'ZeroBudget',
    true,
  ],
  [
    'a budget whose pods are not all healthy allows none now',
    [{ disruptionsAllowed: 0, expectedPods: 3, desiredHealthy: 2 }],
    'ClosedBudget',
    false,
  ],
  ['two budgets on one pod', [{ disruptionsAllowed: 1 }, { disruptionsAllowed: 1 }], 'SeveralBudgets', true],
])('%s', (_, statuses, kind, blocks) => {
  const budgets = statuses.map((status, index) => budget(`b${index}`, status))
  const [found] = preview({ pods: [podOf('managed', 'a', 'a')], budgets })
  expect(found?.findings).toMatchObject([
    { kind, blocks, pods: ['default/a'], budgets: budgets.map(({ metadata }) => `default/${metadata.name}`) },
  ])
})

test.each([
  [
    'waits for that operator',
    { expectedPods: 1, desiredHealthy: 1 },
    false,
    'waits for the operator of Cluster default/pg',
  ],
  [
    'blocks if it cannot be computed',
    {
      observedGeneration: 0,
      conditions: [
        {
          type: 'DisruptionAllowed',
          status: 'False',
          reason: 'SyncFailed',
          message: 'no scale',
          lastTransitionTime: '',
        },
      ],
    },
    true,
    'cannot be computed (no scale)',
  ],
])("a closed budget over an operator's pod %s", (_, status, blocks, words) => {
  const pod = podOf('managed', 'a', 'a')
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Cluster', name: 'pg', uid: 'pg', controller: true }]
  const pods = [{ ...pod, metadata: { ...pod.metadata, ownerReferences } }]
  const [found] = preview({ pods, budgets: [budget('b', { disruptionsAllowed: 0, ...status })] })
  expect(found?.findings).toMatchObject([{ blocks, message: expect.stringContaining(words) }])
})

test('a budget that allows it is no finding, nor one that was not looked at yet', () => {
  const pods = [podOf('managed', 'a', 'a')]
  expect(preview({ pods, budgets: [budget('b', { disruptionsAllowed: 1 })] })[0]?.findings).toEqual([])
  expect(preview({ pods, budgets: [budget('b', { observedGeneration: 0 })] })[0]?.findings).toEqual([])
})

test('emptyDir data is also reported for a pod that is replaced by a rolling update', () => {
  const [node] = preview({ pods: [podOf('emptyDir', 'a', 'a')], startsFirst: () => true })
  expect(node).toMatchObject({ evicts: [], findings: [{ kind: 'EmptyDir', blocks: false }] })
})

test('emptyDir data is reported, and blocks only when it must be kept; with Force nothing blocks', () => {
  const pods = [podOf('emptyDir', 'a', 'a'), podOf('unmanaged', 'b', 'b')]
  const of = (policy: object) =>
    preview({ pods, policy: { ...DEFAULT_DRAIN_POLICY, ...policy } })[0]?.findings.map(
      ({ kind, blocks }) => `${kind} ${blocks}`,
    )
  expect(of({})).toEqual(['Unmanaged true', 'EmptyDir false'])
  expect(of({ deleteEmptyDirData: false })).toEqual(['EmptyDir true', 'Unmanaged true'])
  expect(of({ onTimeout: 'Force' })).toEqual(['Unmanaged false', 'EmptyDir false'])
  const [forced] = preview({ pods, policy: { ...DEFAULT_DRAIN_POLICY, onTimeout: 'Force' } })
  expect(forced?.findings[0]?.message).toContain('the forced drain deletes it')
})

test('a pod that tolerates the cordon may come back', () => {
  const tolerant = sized('tolerant', '1', { tolerations: [{ operator: 'Exists' }] })
  expect(preview({ pods: [sized('a', '1'), tolerant] })[0]?.findings).toMatchObject([
    { kind: 'ToleratesCordon', pods: ['default/tolerant'], blocks: false },
  ])
})

test.each(['Succeeded', 'Failed', 'Pending'])('no budget blocks a pod that is %s', (phase) => {
  const closed = { disruptionsAllowed: 0, expectedPods: 1, desiredHealthy: 1 }
  const pods = [{ ...sized('a', '1'), status: { phase } }]
  expect(preview({ pods, budgets: [budget('one', closed)] })[0]?.findings).toEqual([])
  expect(preview({ pods, budgets: [budget('one', closed), budget('two', closed)] })[0]?.findings).toEqual([])
})
