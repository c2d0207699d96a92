import { expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import { aMember, type HeldOptions, heldNodes } from '../../../../test/support/fixtures/node-builders.ts'
import type { Hook } from '../../../api/v1alpha1/node-jobs.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { HookJob } from '../hook-facts.ts'
import type { ClusterNode } from '../model.ts'

const WORKERS = ['w1', 'w2', 'w3'].map((name) => aMember(name))

function world(hook: Partial<Hook>, options: HeldOptions = {}, members: readonly ClusterNode[] = WORKERS) {
  const hookJobs = new Map<string, HookJob>()
  const spec = { hooks: [{ name: 'h', when: 'BeforeDrain' as const, image: 'i', ...hook }] }
  const plan = (now = T0) =>
    planNodeOperation(heldNodes(members, { ...options, spec, over: { hookJobs, ...options.over } }), now)
  const created = () => plan().actions.find((action) => action.kind === 'CreateJob')
  function play(progress: Pick<HookJob, 'state' | 'endedAt'>): void {
    const { job, node } = created()!
    const { name = '' } = job.metadata
    hookJobs.set(name, { message: 'said no', node, metadata: { name, uid: name }, ...progress })
  }
  return { plan, play, pod: () => created()?.job.spec?.template.spec }
}

test('an operation with nothing to do runs no hook', () => {
  const done = [aMember('w1', { machine: { settings: { offering: 'v2' } } })]
  const { actions } = world({ when: 'BeforeOperation' }, {}, done).plan()
  expect(actions).toMatchObject([{ status: { operation: { outcome: { phase: 'Succeeded' } } } }])
})

test('the first hook runs on a node of its groups', () => {
  const members = [...WORKERS, ...['c1', 'c2', 'c3'].map((name) => aMember(name))]
  expect(world({ when: 'BeforeOperation', groups: ['control'] }, {}, members).pod()?.nodeName).toBe('c1')
})

test.each<Partial<Hook>>([{ groups: ['control'] }, { operations: ['Upgrade', 'Replace'] }])(
  'a hook for %j leaves a worker alone',
  (hook) => {
    expect(world(hook, { batch: ['w1'] }).plan().actions).toMatchObject([{ kind: 'MarkNode' }])
  },
)

test('the hook of a node that is down runs on another, which it cannot change', () => {
  const pod = world({}, { batch: ['w1'] }, [aMember('w1', { node: { ready: false } }), ...WORKERS.slice(1)]).pod()
  expect(pod).toMatchObject({
    nodeName: 'w2',
    hostPID: false,
    containers: [{ securityContext: { privileged: false } }],
  })
  expect(pod?.volumes?.filter(({ hostPath }) => hostPath)).toEqual([])
  expect(pod?.containers[0]?.env).toContainEqual({ name: 'KOBE_NODE_NAME', value: 'w1' })
})

test('the time of a hook does not count as drain time', () => {
  const cordoned = aMember('w1', { node: { mark: 'boot-1', cordon: 'ours' } })
  const { plan, play } = world({}, { batch: ['w1'] }, [cordoned, ...WORKERS.slice(1)])
  play({ state: 'Succeeded', endedAt: T0 + 400_000 })
  expect(plan(T0 + 401_000).actions).toMatchObject([{ kind: 'DrainNode', startedAt: T0 + 400_000 }])
})

test('Jobs that cannot be listed are waited for, unless that is final', () => {
  const { hookJobs: _, ...unread } = heldNodes(WORKERS, {
    batch: ['w1'],
    spec: { hooks: [{ name: 'h', when: 'BeforeDrain', image: 'i' }] },
  })
  expect(planNodeOperation(unread, T0).actions).toEqual([])
  const failed = { reason: 'HookFailed', message: 'hook h cannot be followed: forbidden' }
  expect(planNodeOperation({ ...unread, hookJobsError: 'forbidden' }, T0).actions).toMatchObject([
    { status: { operation: { batch: { nodes: [{ failed }] } } } },
  ])
})

test('a failed last hook freezes a rotation', () => {
  const lock = { batches: 1, afterNode: [{ name: 'gone', group: 'worker' }] }
  const { plan, play } = world({ when: 'AfterNode' }, { lock, operation: { strategy: 'Replace' } })
  play({ state: 'Failed' })
  expect(plan().actions).toMatchObject([{ status: { operation: { freeze: { message: 'gone: hook h said no' } } } }])
})

test('a failed last hook does not hide the failure before it', () => {
  const outcome = { phase: 'Failed' as const, reason: 'DrainFailed', message: 'blocked', obstacle: 'BudgetExhausted' }
  const { plan, play } = world(
    { when: 'AfterNode' },
    { lock: { outcome, afterNode: [{ name: 'w1', group: 'worker' }] } },
  )
  play({ state: 'Failed' })
  const both = { reason: 'DrainFailed', message: 'blocked; then w1: hook h said no', obstacle: 'BudgetExhausted' }
  expect(plan().actions).toMatchObject([{ status: { operation: { outcome: both } } }])
})
