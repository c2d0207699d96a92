/** Detects when waiting is pointless because a pool cannot make progress until someone fixes it. */
import type { LeaseDetail, PoolView } from './api.ts'
import { KobeError } from './errors.ts'

export function stalledPoolError(pool: string, { reason, message }: NonNullable<PoolView['stalled']>): KobeError {
  return new KobeError('stalled', `pool ${pool} is stalled: ${reason}`, {
    why: message,
    fix: `fix the pool and try again; \`kobe explain pool ${pool}\` shows the details`,
  })
}

/** A stalled pool still hands out the members it has, and one whose upgrade is stalled also replaces them. */
export function stallBlocksLease({ stalled, ready }: PoolView, { reason }: LeaseDetail): boolean {
  if (stalled === undefined) return false
  const rejectsFreeMembers = reason === 'UpgradeFloor' || reason === 'Paused' || reason === stalled.reason
  return rejectsFreeMembers || (ready === 0 && stalled.reason !== 'FloorNeverSatisfied')
}
