/** Renders the current plan of a pool. */
import { formatTimestamp } from '../../api/timestamp.ts'
import type { PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { assertNever } from '../../base/assert-never.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { Plan } from '../../core/plan.ts'
import type { PoolAction } from '../../core/pool/action.ts'
import type { PoolObserved } from '../../core/pool/observed.ts'
import { planPool } from '../../core/pool/plan-pool.ts'
import { optionsInForce } from '../../core/pool/resolve-options.ts'
import { type NoteView, nextLookSeconds, noteView } from '../server/note-schema.ts'
import type { PoolPlan } from './pool-plan-schema.ts'

/** Returns what the pool's next reconcile would do at `now`, which is in epoch milliseconds. */
export function poolPlan(observed: PoolObserved, now: number): PoolPlan {
  const plan = planPool(observed, now)
  return omitUndefined({
    name: observed.pool.metadata.name,
    at: formatTimestamp(now),
    actions: plan.actions.flatMap((action) => actionView(action) ?? []),
    notes: plan.notes.map(noteView),
    nextLookSeconds: nextLookSeconds(plan.requeueAfterMs),
    upgrade: upgradeView(observed, plan),
  })
}

/** Returns the reasons that the pool's next reconcile would give for acting or for waiting. */
export const poolNotes = (observed: PoolObserved, now: number): NoteView[] =>
  planPool(observed, now).notes.map(noteView)

type ActionView = PoolPlan['actions'][number]

/** Describes one planned action. Returns undefined for bookkeeping that changes neither the pool nor a member. */
function actionView(action: PoolAction): ActionView | undefined {
  const { kind } = action
  switch (kind) {
    case 'AddFinalizer':
      return { kind, message: 'add a finalizer, so that members are cleaned up before the pool is deleted' }
    case 'RemoveFinalizer':
      return { kind, message: 'no members are left: remove the finalizer' }
    case 'CreateInstance':
      return { kind, member: action.name, message: `create ${whatIsCreated(action)} with spec hash ${action.specHash}` }
    case 'RecycleInstance':
      return { kind, member: action.name, reason: action.reason, message: action.message }
    case 'StampInstance':
      return { kind, member: action.name, message: `record spec hash ${action.specHash} on the member` }
    case 'StoreTemplate':
    case 'StoreRecord':
    case 'DeleteTemplate':
      return undefined
    default:
      return assertNever(action)
  }
}

function whatIsCreated({ origin }: Extract<PoolAction, { kind: 'CreateInstance' }>): string {
  if (origin?.golden !== undefined) return 'a golden member'
  return origin?.restore === undefined ? 'a member' : `a member from the snapshot of ${origin.restore.from.name}`
}

function upgradeView(
  { pool, capabilities }: PoolObserved,
  { status }: Plan<PoolAction, PoolStatus>,
): PoolPlan['upgrade'] {
  const { upgrade } = status
  if (upgrade === undefined) return undefined
  const options = optionsInForce({ ...pool, status }, capabilities.maxConcurrentCreates)
  return omitUndefined({
    remaining: upgrade.remaining,
    floor: options.floor,
    maxRecycling: options.maxRecycling,
    maxSurge: Math.max(0, Math.min(options.maxSurge, options.ceiling - options.warm)),
    startedAt: pool.status?.upgrade?.startedAt,
  })
}
