/**
 * One reconcile of each real controller: `observe`, `plan` and `execute` of `src/controllers`. The work queues are left out,
 * because the explorer tries every order.
 */

import type { ControllerDeps } from '../../../src/controllers/deps.ts'
import { executeInstance } from '../../../src/controllers/instance/execute.ts'
import type { InstanceMemory } from '../../../src/controllers/instance/instance-memory.ts'
import { observeInstance } from '../../../src/controllers/instance/observe.ts'
import { Binder } from '../../../src/controllers/lease/binder.ts'
import { executeLease } from '../../../src/controllers/lease/execute.ts'
import { observeLease } from '../../../src/controllers/lease/observe.ts'
import { executePool } from '../../../src/controllers/pool/execute.ts'
import { observePool } from '../../../src/controllers/pool/observe.ts'
import type { Evidence } from '../../../src/core/instance/observed.ts'
import { planInstance } from '../../../src/core/instance/plan-instance.ts'
import { planLease } from '../../../src/core/lease/plan-lease.ts'
import type { Plan } from '../../../src/core/plan.ts'
import { planPool } from '../../../src/core/pool/plan-pool.ts'
import { createExpectations, type Expectations } from '../../../src/kube/cache/expectations.ts'
import { NAMESPACE as namespace } from '../leases/world.ts'
import { momentOf } from './encode-status.ts'
import { judgePoolWrite } from './invariants.ts'
import { planViolations } from './pool-rules.ts'
import { brokenPromise } from './revisions.ts'
import { withSizeInForce } from './schedule.ts'
import type { Session } from './session.ts'
import { worldSetup } from './snapshots.ts'
import { blame, type ControllerName, remember, withEvidence } from './world.ts'

export interface PlannedReconcile {
  readonly plan: Plan<{ readonly kind: string }, unknown>
  execute(): Promise<void>
}

/** Resolves to undefined if the object is gone. */
type Planner = (session: Session, deps: ControllerDeps, name: string) => Promise<PlannedReconcile | undefined>

const KIND = 'ClusterInstance'

const pool: Planner = async (session, deps, name) => {
  const owner = `${namespace}/${name}`
  const expectations = restoreExpectations(session, deps, owner)
  const observed = observePool(deps, expectations, { namespace, name })
  if (observed === undefined) return undefined
  const { now } = session.world
  const plan = planPool(observed, now)
  // The checks of the pool's rules assume complete records, so skip them when a field is pruned.
  const violations = session.world.config.pruned === undefined ? planViolations(observed, plan, now) : []
  for (const message of violations) session.world = blame(session.world, false, message)
  session.judge = (before, after, member) =>
    judgePoolWrite({ before, after, member }, withSizeInForce(observed.pool, plan.status), plan.actions)
  const save = (): void => {
    const expected = expectations.pending(owner)
    if (expected.length + session.world.memory.expected.length > 0)
      session.world = remember(session.world, { expected })
  }
  return { plan, execute: () => executePool({ deps, expectations, observed, now }, plan).finally(save) }
}

function restoreExpectations({ world }: Session, { caches, clock }: ControllerDeps, owner: string): Expectations {
  const expectations = createExpectations({ caches: { [KIND]: caches.instances }, clock })
  for (const { name, uid, resourceVersion } of world.memory.expected) {
    expectations.expectCreated(owner, { kind: KIND, namespace, name })
    if (uid !== undefined && resourceVersion !== undefined)
      expectations.settled(owner, KIND, { metadata: { namespace, name, uid, resourceVersion } })
  }
  return expectations
}

class WorldMemory implements InstanceMemory {
  changes = 0
  released = false
  goneLease: string | undefined
  readonly watchingSince: number
  readonly #session: Session
  readonly #uid: string

  constructor(session: Session, uid: string, watchingSince: number) {
    this.#session = session
    this.#uid = uid
    this.watchingSince = watchingSince
  }

  get evidence(): Evidence {
    return this.#session.world.memory.evidence.get(this.#uid) ?? {}
  }

  set evidence(evidence: Evidence) {
    this.#session.world = withEvidence(this.#session.world, this.#uid, () => evidence)
  }
}

const instance: Planner = async (session, deps, name) => {
  const member = deps.caches.instances.get(namespace, name)
  if (member === undefined) return undefined
  const { uid, creationTimestamp } = member.metadata
  const memory = new WorldMemory(session, uid, momentOf(creationTimestamp) ?? 0)
  const observed = await observeInstance(deps, member, memory)
  const plan = planInstance(observed, session.world.now)
  const execute = async (): Promise<void> => {
    await executeInstance({ deps, setup: worldSetup(session), warnings: () => undefined, memory, observed }, plan)
    if (memory.released) markGone(session, uid)
  }
  return { plan, execute }
}

const lease: Planner = async (session, deps, name) => {
  const cached = deps.caches.leases.get(namespace, name)
  if (cached === undefined) return undefined
  const binder = new Binder(deps)
  const observed = await observeLease(deps, { binder }, cached)
  const { now } = session.world
  const plan = planLease(observed, now)
  const reserved = plan.actions.find((action) => action.kind === 'ReserveInstance')
  const broken = reserved && brokenPromise(session.world, reserved.name)
  if (broken) session.world = blame(session.world, false, broken)
  const execute = async (): Promise<void> => {
    const result = await executeLease({ deps, binder, observed, now, lease: observed.lease }, plan)
    const { uid, finalizers = [] } = observed.lease.metadata
    const isLast = finalizers.length === 0 || plan.actions.some(({ kind }) => kind === 'RemoveFinalizer')
    if (result === 'gone' && isLast) markGone(session, uid)
  }
  return { plan, execute }
}

function markGone(session: Session, uid: string): void {
  session.world = remember(session.world, { gone: [...session.world.memory.gone, uid] })
}

export const CONTROLLERS: Readonly<Record<ControllerName, Planner>> = { pool, instance, lease }
