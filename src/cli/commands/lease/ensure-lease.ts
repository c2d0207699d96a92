/** Implements `kobe lease --ensure`, which reuses the active lease with a given alias, and extends it if that is requested and allowed. */

import type { CallOptions, LeaseSummary } from '../../../client/api.ts'
import { KobeError } from '../../../client/errors.ts'
import type { CommandContext } from '../../define-command.ts'
import { activeLeases } from '../../leases/find-lease.ts'
import { usageError } from '../../user-error.ts'

interface Wanted {
  readonly pool: string | undefined
  readonly verified?: boolean | undefined
  readonly fresh?: boolean | undefined
  /** The ID of the lease that the wanted lease must be a fork of (`--from`). */
  readonly from: string | undefined
}

export async function findByAlias(
  context: CommandContext,
  alias: string,
  wanted: Wanted,
  limits: CallOptions,
): Promise<LeaseSummary | undefined> {
  const found = (await activeLeases(context, limits)).find((lease) => lease.alias === alias)
  if (found === undefined) return undefined
  const detail = wanted.fresh ? await context.call('getLease', { params: { id: found.id } }, limits) : undefined
  const mismatch = mismatchOf(found, wanted) ?? (detail?.outdated && `is not fresh: ${detail.outdated}`)
  if (mismatch === undefined) return found
  throw usageError(`${alias} ${mismatch}`, `\`kobe release ${found.id}\` first, or choose another --name`)
}

function mismatchOf(lease: LeaseSummary, { pool, verified, from }: Wanted): string | undefined {
  if (lease.kept_at !== undefined) return 'is kept after a failure, so others may have access to it'
  if (pool !== undefined && lease.profile !== pool) return `is a lease from ${lease.profile}, not from ${pool}`
  if (from !== undefined && lease.from !== from) return `is not a fork of ${from}`
  return verified && lease.cleanup_mode === undefined ? 'was leased without --verified' : undefined
}

/** Extends a bound lease by `ttl`, if one is given. A refusal with status 400 is only a warning, because the lease is still usable. */
export async function extendIfAsked(
  context: CommandContext,
  lease: LeaseSummary,
  ttl: string | undefined,
): Promise<LeaseSummary> {
  if (ttl === undefined || lease.phase !== 'Bound') return lease
  const input = { params: { id: lease.id }, body: { extend_ttl: ttl, idempotencyKey: crypto.randomUUID() } }
  try {
    const { expires_at } = await context.call('extendLease', input)
    return { ...lease, expires_at }
  } catch (error) {
    if (!(error instanceof KobeError) || error.status !== 400) throw error
    context.output.note(`${lease.id} was not extended: ${error.message}`)
    return lease
  }
}
