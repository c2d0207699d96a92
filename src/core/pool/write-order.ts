/**
 * Orders the writes of a pool's plan into steps. The writes within one step may be sent concurrently. The status comes
 * first, because failure records and the highest index must be stored before Kobe acts on them. Creates are independent
 * of each other and are sent in batches. `StoreRecord` and `DeleteTemplate` come last, so that a refusal of these
 * writes cannot keep a member from being created.
 */
import type { PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import type { Plan } from '../plan.ts'
import type { PoolAction } from './action.ts'

export type PoolWrite = PoolAction | { readonly kind: 'WriteStatus'; readonly status: PoolStatus }

const CREATES_AT_ONCE = 8

export function writeOrder({ status, actions }: Plan<PoolAction, PoolStatus>): PoolWrite[][] {
  const creates = actions.filter(({ kind }) => kind === 'CreateInstance')
  const cleanUp = actions.filter(({ kind }) => kind === 'DeleteTemplate' || kind === 'StoreRecord')
  const others = actions.filter((action) => action.kind !== 'CreateInstance' && !cleanUp.includes(action))
  const afterStatus = [...others.map((action) => [action]), ...batches(creates), ...batches(cleanUp)]
  return [[{ kind: 'WriteStatus', status }], ...afterStatus]
}

const batches = (creates: readonly PoolAction[]): PoolAction[][] =>
  Array.from({ length: Math.ceil(creates.length / CREATES_AT_ONCE) }, (_unused, batch) =>
    creates.slice(batch * CREATES_AT_ONCE, (batch + 1) * CREATES_AT_ONCE),
  )
