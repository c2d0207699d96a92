import { expect, test } from 'vitest'
import { T0 } from '../../../../test/support/fixtures/builders.ts'
import { aMember, type HeldOptions, heldNodes } from '../../../../test/support/fixtures/node-builders.ts'
import { HELD } from '../../node-jobs/lock-check.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { HookJob } from '../hook-facts.ts'

const APT = 'apt-get (pid 7) holds /var/lib/dpkg/lock'
const [FREE, LOCKED] = [{ state: 'Succeeded' }, { state: 'Failed', exitCode: HELD, log: APT }] as const
const DRAINED = { node: { mark: 'boot-1', cordon: 'ours' }, drain: { outcome: 'Drained', message: '' } } as const
const HALF_TIME = T0 + 15 * 60_000

function world(w1: Parameters<typeof aMember>[1] = {}, operation: HeldOptions['operation'] = {}) {
  const hookJobs = new Map<string, HookJob>()
  const capabilities = { reboot: true, restart: false, replace: false, changes: new Set<never>() }
  const plan = (now = T0, entry = {}) =>
    planNodeOperation(
      heldNodes([aMember('w1', w1), aMember('w2')], {
        batch: [{ name: 'w1', bootId: 'boot-1', ...entry }],
        spec: { provider: { type: 'reboot' } },
        lock: { wanted: [] },
        operation: { restart: {}, ...operation },
        over: { hookJobs, capabilities },
      }),
      now,
    )
  function play(progress: Pick<HookJob, 'state'>): void {
    const { job, node } = plan().actions.find((action) => action.kind === 'CreateJob')!
    const { name = '' } = job.metadata
    hookJobs.set(name, { message: 'said no', node, metadata: { ...job.metadata, name, uid: name }, ...progress })
  }
  return { plan, play }
}

const stores = (node: object) => [{ status: { operation: { batch: { nodes: [node] } } } }]

test('a node is not cordoned while a lock is held, and the operation names the holder', () => {
  const { plan, play } = world()
  play(LOCKED)
  expect(plan()).toMatchObject({ actions: [{ kind: 'CreateJob' }], status: { message: expect.stringContaining(APT) } })
  play(FREE)
  expect(plan().actions).toMatchObject([{ kind: 'MarkNode' }])
})

test('a drained node is checked again', () => {
  const { plan, play } = world(DRAINED)
  play(FREE)
  play(LOCKED)
  expect(plan().status.nodes).toMatchObject([{ step: 'Draining', message: expect.stringContaining(APT) }])
  play(FREE)
  expect(plan().actions).toMatchObject(stores({ stopRequestedAt: expect.any(String) }))
})

test('at half time the node is given back, without waiting for the check that still runs', () => {
  const { plan, play } = world(DRAINED)
  for (const progress of [FREE, LOCKED, { state: 'Running' } as const]) play(progress)
  expect(plan(HALF_TIME - 1).actions).toEqual([])
  expect(plan(HALF_TIME).actions).toMatchObject(stores({ skipped: expect.stringContaining(APT) }))
  expect(plan(HALF_TIME, { skipped: APT }).actions).toMatchObject([{ kind: 'DeleteJob' }])
})

test.each(['Failed', 'Stuck'] as const)('a check that is %s is reported, but frees no lock that was seen', (state) => {
  const [unknown, seen] = [world(), world()]
  unknown.play({ state })
  expect(unknown.plan().actions).toMatchObject([{ kind: 'MarkNode' }])
  expect(unknown.plan().notes).toContainEqual(expect.objectContaining({ reason: 'LocksUnknown', level: 'Warning' }))
  seen.play(LOCKED)
  seen.play({ state })
  expect(seen.plan().actions).toEqual([])
})

test('the override skips the checks, and reaches the provider', () => {
  const { plan } = world(DRAINED, { overrides: { ignoreLocks: true } })
  const { actions } = plan(T0, { stopRequestedAt: new Date(T0).toISOString() })
  expect(plan().actions).toMatchObject(stores({ stopRequestedAt: expect.any(String) }))
  expect(actions).toMatchObject([{ kind: 'RebootMachine', ignoreLocks: true }])
})
