import { describe, expect, test } from 'vitest'
import { podOf } from '../../../test/support/fixtures/drain-grid.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { keepOnly, recordAnswer } from './memory.ts'
import { type Answer, DEFAULT_DRAIN_POLICY, type DrainMemory, type DrainObserved, type DrainPlan } from './model.ts'
import { planDrain } from './plan-drain.ts'
import { recordEvictions } from './returning-pods.ts'

const observe = (changes: Partial<DrainObserved> = {}): DrainObserved => ({
  node: { name: 'n1', reachable: true, machineOff: false },
  pods: [],
  daemonSets: new Set(),
  attachedClaims: new Set(),
  budgets: [],
  policy: DEFAULT_DRAIN_POLICY,
  startedAt: 0,
  operationDeadline: 1_800_000,
  memory: new Map(),
  ...changes,
})

const pod = (name: string, kind: Parameters<typeof podOf>[0] = 'managed'): TrimmedPod => podOf(kind, name, name)
const ending = (one: TrimmedPod, at = '1970-01-01T00:05:00Z'): TrimmedPod => ({
  ...one,
  metadata: { ...one.metadata, deletionTimestamp: at },
})
const asked = ({ actions }: DrainPlan) => actions.map(({ kind, pod: { name } }) => `${kind} ${name}`)
const answered = (...answers: [string, Answer][]): DrainMemory =>
  answers.reduce<DrainMemory>(
    (memory, [uid, answer]) =>
      recordAnswer(
        memory,
        uid,
        { answer, message: `said ${answer}` },
        { now: 0, policy: DEFAULT_DRAIN_POLICY, jitter: 0 },
      ),
    new Map(),
  )

describe('the rules of the drain helper', () => {
  test('there is one attempt counter, regardless of the responses', () => {
    const memory = answered(['a', 'Budget'], ['a', 'NoAnswer'], ['a', 'ServerError'])
    expect(memory.get('a')?.attempts).toBe(3)
    expect(planDrain(observe({ pods: [pod('a')], memory }), 1).blockers).toMatchObject([{ attempts: 3 }])
  })

  test.each<Answer>(['Budget', 'ServerError', 'NoAnswer', 'Throttled', 'Denied', 'Conflict'])(
    'after %s it is asked again, after a wait',
    (answer) => {
      const observed = observe({ pods: [pod('a')], memory: answered(['a', answer]) })
      const first = planDrain(observed, 1)
      expect(asked(first)).toEqual([])
      const again = 1 + (first.requeueAfterMs ?? 0)
      expect(again).toBeGreaterThanOrEqual(1_000)
      expect(asked(planDrain(observed, again))).toEqual(['Evict a'])
    },
  )

  test('a refused pod is asked again as soon as its budget opens, once for each version of the budget', () => {
    const budgetAt = (resourceVersion: string, disruptionsAllowed: number) => ({
      metadata: { namespace: 'default', name: 'app', uid: 'uid-app', resourceVersion },
      spec: { selector: { matchLabels: { app: 'app' } } },
      status: { disruptionsAllowed, expectedPods: 2, desiredHealthy: 1 },
    })
    type Budget = ReturnType<typeof budgetAt>
    const askedWith = (refusing: Budget, current: Budget) => {
      const context = { now: 0, policy: DEFAULT_DRAIN_POLICY, jitter: 0, budget: refusing }
      const memory = recordAnswer(new Map(), 'a', { answer: 'Budget', message: 'refused' }, context)
      return asked(planDrain(observe({ pods: [pod('a')], budgets: [current], memory }), 1))
    }
    expect(askedWith(budgetAt('1', 0), budgetAt('2', 1))).toEqual(['Evict a'])
    expect(askedWith(budgetAt('1', 0), budgetAt('2', 0))).toEqual([])
    expect(askedWith(budgetAt('2', 1), budgetAt('2', 1))).toEqual([])
  })

  test.each([
    ['its own timeout', 1_800_000, 300_000],
    ['what is left of the operation', 120_000, 120_000],
  ])('a drain ends with %s', (_, operationDeadline, end) => {
    const observed = observe({ pods: [pod('a')], operationDeadline, memory: answered(['a', 'Budget']) })
    expect(planDrain(observed, end - 1).outcome).toBe('InProgress')
    expect(planDrain(observed, end)).toMatchObject({ outcome: 'Failed', actions: [], deadline: end })
  })

  test('the next pass is never later than the deadline', () => {
    const memory = answered(['a', 'Budget'])
    const plan = planDrain(observe({ pods: [pod('a')], memory, operationDeadline: 4_000 }), 1_000)
    expect(plan.requeueAfterMs).toBe(3_000)
  })

  test('the failure names the node, the pods, and their budgets or else the last response', () => {
    const budgets = [
      {
        metadata: { namespace: 'default', name: 'app', uid: 'uid-app' },
        spec: { selector: { matchLabels: { app: 'app' } } },
      },
    ]
    const observed = observe({ pods: [pod('a')], memory: answered(['a', 'Budget'], ['a', 'Budget']), budgets })
    expect(planDrain(observed, 300_000).message).toBe(
      'node n1: 1 pod left after 300 s: budget default/app allows no eviction of default/a',
    )
    expect(planDrain({ ...observed, budgets: [] }, 300_000).message).toContain('(last answer: said Budget)')
  })
})

describe('the order of a drain', () => {
  test('pods without volumes go at once, one with volumes beside them, critical ones last', () => {
    const pods = [pod('z', 'critical'), pod('b'), pod('v2', 'volume'), pod('v1', 'volume'), pod('a')]
    expect(asked(planDrain(observe({ pods }), 0))).toEqual(['Evict a', 'Evict b', 'Evict v1'])
    expect(asked(planDrain(observe({ pods: [pod('z', 'critical'), ending(pod('b'))] }), 0))).toEqual([])
    expect(asked(planDrain(observe({ pods: [pod('z', 'critical')] }), 0))).toEqual(['Evict z'])
  })

  test('the next pod with a volume waits until the volume of the one before is detached', () => {
    const pods = [pod('v2', 'volume')]
    const both = new Set(['default/data-v1', 'default/data-v2'])
    expect(asked(planDrain(observe({ pods: [...pods, ending(pod('v1', 'volume'))] }), 0))).toEqual([])
    expect(asked(planDrain(observe({ pods, attachedClaims: both }), 0))).toEqual([])
    expect(asked(planDrain(observe({ pods, attachedClaims: new Set(['default/data-v2']) }), 0))).toEqual(['Evict v2'])
  })

  test('a node is drained only when its last volume is detached', () => {
    const attachedClaims = new Set(['default/data-v1'])
    expect(planDrain(observe({ attachedClaims }), 0)).toMatchObject({
      outcome: 'InProgress',
      blockers: [{ cause: 'VolumeAttached', pods: ['default/data-v1'] }],
    })
    expect(planDrain(observe({ attachedClaims }), 300_000).outcome).toBe('Failed')
    expect(planDrain(observe(), 0).outcome).toBe('Drained')
  })

  test('a pod that a budget holds lets other pods with volumes go first', () => {
    const pods = [pod('v1', 'volume'), pod('v2', 'volume')]
    expect(asked(planDrain(observe({ pods, memory: answered(['v1', 'Budget']) }), 1))).toEqual(['Evict v2'])
    expect(asked(planDrain(observe({ pods, memory: answered(['v1', 'Accepted']) }), 1))).toEqual([])
  })
})

describe('what ends a drain early, and what does not', () => {
  test('one pod that must not be evicted prevents all evictions', () => {
    const plan = planDrain(observe({ pods: [pod('a'), pod('b', 'unmanaged')] }), 0)
    expect(plan).toMatchObject({
      outcome: 'Failed',
      actions: [],
      blockers: [{ cause: 'NotTried' }, { cause: 'Unmanaged' }],
      message: expect.stringMatching(
        / s: no controller would recreate default\/b: .*set spec.drain.force in the ManagedCluster to delete it$/,
      ),
    })
  })

  test('a forced drain says that it will delete a pod without a controller', () => {
    const observed = observe({ pods: [pod('b', 'unmanaged')] })
    const plan = planDrain({ ...observed, policy: { ...observed.policy, onTimeout: 'Force' } }, 0)
    expect(plan.message).toMatch(/default\/b: move it now, because the forced drain deletes it when its time is over$/)
  })

  test('DaemonSets that cannot be read block their pods rather than let them be evicted', () => {
    const plan = planDrain(observe({ pods: [pod('a', 'daemon')], daemonSets: undefined }), 0)
    expect(plan).toMatchObject({ outcome: 'Failed', blockers: [{ cause: 'DaemonSetUnknown' }] })
  })

  test('a missing permission ends it when everything else has gone, with critical pods untouched', () => {
    const pods = [pod('a'), pod('b'), pod('c', 'critical')]
    const memory = answered(['a', 'Forbidden'])
    expect(asked(planDrain(observe({ pods, memory }), 0))).toEqual(['Evict b'])
    expect(planDrain(observe({ pods: [pod('a'), pod('c', 'critical')], memory }), 0).outcome).toBe('Failed')
  })

  test('Skip leaves the node out instead of failing', () => {
    const policy = { ...DEFAULT_DRAIN_POLICY, onTimeout: 'Skip' } as const
    expect(planDrain(observe({ pods: [pod('a')], policy }), 300_000).outcome).toBe('Skipped')
    expect(planDrain(observe({ pods: [pod('a', 'unmanaged')], policy }), 0).outcome).toBe('Skipped')
  })

  test('Force deletes what is left at the deadline, with its own grace and never with none', () => {
    const policy = { ...DEFAULT_DRAIN_POLICY, onTimeout: 'Force', gracePeriodSeconds: 0 } as const
    const pods = [pod('a', 'unmanaged'), ending(pod('b'), '1970-01-01T00:10:00Z'), pod('m', 'mirror')]
    expect(asked(planDrain(observe({ pods, policy }), 299_999))).toEqual([])
    const plan = planDrain(observe({ pods, policy }), 300_000)
    expect(plan.actions).toMatchObject([{ kind: 'Delete', pod: { name: 'a' }, gracePeriodSeconds: 1 }])
    expect(planDrain(observe({ pods, policy }), 1_800_000).outcome).toBe('Failed')
  })
})

describe('a forced drain and budgets', () => {
  const ready = (name: string): TrimmedPod => ({
    ...pod(name),
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  })
  const forced = (disruptionsAllowed: number, changes: Partial<DrainObserved> = {}) => {
    const status = { disruptionsAllowed, expectedPods: 3, currentHealthy: 3, desiredHealthy: 3 - disruptionsAllowed }
    const budgets = [{ metadata: { name: 'db', namespace: 'default', uid: 'db' }, spec: { selector: {} }, status }]
    const policy = { ...DEFAULT_DRAIN_POLICY, onTimeout: 'Force' } as const
    return planDrain(observe({ pods: [ready('a')], budgets, policy, recordedAsForced: new Set(), ...changes }), 300_000)
  }

  test('a pod is deleted despite its budget only once that is recorded, or once the record is full', () => {
    expect(forced(0)).toMatchObject({ actions: [], forced: [{ uid: 'a', name: 'default/a', budget: 'default/db' }] })
    expect(asked(forced(0, { recordedAsForced: new Set(['a']) }))).toEqual(['Delete a'])
    expect(asked(forced(0, { recordedAsForced: undefined }))).toEqual(['Delete a'])
  })

  test('a budget that can spare the pod is not overridden, unless another node of the batch loses one too', () => {
    expect(forced(1)).toMatchObject({ actions: [{ kind: 'Delete' }], forced: [] })
    expect(forced(1, { otherPods: [ready('b')] }).forced).toMatchObject([{ uid: 'a' }])
  })

  test('a pod that is down already is not named', () => {
    expect(forced(0, { pods: [{ ...pod('a'), status: { phase: 'Pending' } }] }).forced).toEqual([])
    expect(forced(0, { node: { name: 'n1', reachable: false, machineOff: true } }).forced).toEqual([])
  })
})

describe('nodes that do not answer', () => {
  test('pods of an unreachable kubelet are evicted, and not awaited beyond their grace period', () => {
    const node = { name: 'n1', reachable: false, machineOff: false }
    expect(asked(planDrain(observe({ node, pods: [pod('a')] }), 0))).toEqual(['Evict a'])
    const pods = [ending(pod('a'), '1970-01-01T00:00:30Z')]
    expect(planDrain(observe({ node, pods }), 29_000).outcome).toBe('InProgress')
    expect(planDrain(observe({ node, pods }), 30_000).outcome).toBe('Drained')
  })

  test('pods on a machine that is off are deleted, regardless of their budgets', () => {
    const node = { name: 'n1', reachable: false, machineOff: true }
    const pods = [pod('a', 'critical'), ending(pod('b')), pod('c', 'unmanaged'), pod('d', 'daemon')]
    const daemonSets = new Set(['default/agent'])
    const attachedClaims = new Set(['default/data-x'])
    const plan = planDrain(observe({ node, pods, daemonSets, attachedClaims }), 0)
    expect(asked(plan)).toEqual(['Delete a', 'Delete b'])
    expect(planDrain(observe({ node, pods: [pod('c', 'unmanaged')], attachedClaims }), 0).outcome).toBe('Drained')
  })
})

test('the memory forgets pods that are gone', () => {
  expect([...keepOnly(answered(['a', 'Budget'], ['b', 'Budget']), [pod('b')]).keys()]).toEqual(['b'])
})

describe('pods that come back to the cordoned node', () => {
  const tolerant = (name: string): TrimmedPod => ({ ...pod(name), spec: { tolerations: [{ operator: 'Exists' }] } })
  /** Evicts the first pod of each round, and returns the observation of the last round. */
  const afterRounds = (...rounds: TrimmedPod[][]): DrainObserved =>
    rounds.reduce((before, pods) => {
      const memory = answered([before.pods[0]?.metadata.uid ?? '', 'Accepted'])
      return observe({
        pods,
        history: recordEvictions(omitUndefined({ pods: before.pods, history: before.history, memory })),
      })
    }, observe())

  test('one that tolerates the cordon is evicted once, then stays and is named', () => {
    expect(asked(planDrain(afterRounds([tolerant('a')]), 1))).toEqual(['Evict a'])
    expect(planDrain(afterRounds([tolerant('a')], [tolerant('b')]), 1)).toMatchObject({
      outcome: 'Drained',
      returned: ['default/b'],
    })
  })

  test('a replica that was there all along is still evicted', () => {
    expect(asked(planDrain(afterRounds([tolerant('a'), tolerant('b')], [tolerant('b')]), 1))).toEqual(['Evict b'])
  })

  test('one that is bound by nodeName stays after coming back twice', () => {
    expect(asked(planDrain(afterRounds([pod('a')], [pod('b')]), 1))).toEqual(['Evict b'])
    expect(planDrain(afterRounds([pod('a')], [pod('b')], [pod('c')]), 1).outcome).toBe('Drained')
  })

  test('one that its budget cannot spare keeps the node up', () => {
    const ready = { ...tolerant('b'), status: { conditions: [{ type: 'Ready', status: 'True' }] } }
    const outcome = (disruptionsAllowed: number) => {
      const budgets = [
        {
          metadata: { name: 'b', uid: 'b', namespace: 'default' },
          spec: { selector: {} },
          status: { disruptionsAllowed },
        },
      ]
      return planDrain({ ...afterRounds([tolerant('a')], [ready]), budgets }, 1).outcome
    }
    expect([outcome(0), outcome(1)]).toEqual(['InProgress', 'Drained'])
  })
})

test.each([
  ['apps.kruise.io/v1alpha1', {}, 'Drained'],
  ['apps/v1', { 'kobe.kunobi.ninja/drain': 'skip' }, 'Drained'],
  ['apps/v1', {}, 'Failed'],
])('a pod of an unlisted DaemonSet of %s with labels %j: %s', (apiVersion, labels, outcome) => {
  const ownerReferences = [{ apiVersion, kind: 'DaemonSet', name: 'agent', uid: 'ds', controller: true }]
  const pods = [{ metadata: { ...pod('a').metadata, labels, ownerReferences } }]
  expect(planDrain(observe({ pods }), 1).outcome).toBe(outcome)
})

test.each([
  ['1970-01-02T00:00:00Z', 'LongGracePeriod'],
  ['1970-01-01T00:10:00Z', 'Terminating'],
])('a drain that the node timeout ends blames a pod whose grace period lasts until %s on %s', (graceEnd, cause) => {
  const slow = { ...pod('a'), spec: { ...pod('a').spec, terminationGracePeriodSeconds: 86_400 } }
  const policy = { ...DEFAULT_DRAIN_POLICY, timeoutMs: 90_000_000 }
  expect(planDrain(observe({ pods: [ending(slow, graceEnd)], policy }), 1_800_000)).toMatchObject({
    outcome: 'Failed',
    blockers: [{ cause }],
  })
})
