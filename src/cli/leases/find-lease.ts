/** Resolves a lease argument: an ID, an alias, a pool with one active lease, or nothing. */

import type { CallOptions, LeaseSummary } from '../../client/api.ts'
import { ignoreError } from '../../client/errors.ts'
import { poll } from '../../client/poll.ts'
import { countDown } from '../../client/retry.ts'
import type { CommandContext } from '../define-command.ts'
import { choose } from '../terminal/choose.ts'
import { EXIT, UserError, usageError } from '../user-error.ts'

const ACTIVE: ReadonlySet<string> = new Set(['Pending', 'Bound'])

export const isActive = (lease: LeaseSummary): boolean => ACTIVE.has(lease.phase)

/** The caller's pending and bound leases. */
export async function activeLeases(context: CommandContext, limits?: CallOptions): Promise<readonly LeaseSummary[]> {
  return (await context.call('listLeases', {}, limits)).filter(isActive)
}

/** Which leases to search, and in which order. */
type LeaseScope = 'active' | 'active first' | 'ended first'

/** A command that waits for a lease also waits for the server while it looks up the name. */
export async function findLeaseToWaitFor(
  context: CommandContext,
  target: string | undefined,
  scope: LeaseScope,
  timeoutMs: number | undefined,
): Promise<{ readonly id: string; readonly leftMs: number | undefined }> {
  const api = await context.api()
  const leftMs = countDown(timeoutMs, api.clock)
  const id = await poll<string>(api, {
    signal: context.signal,
    timeoutMs,
    intervalMs: 0,
    expectServer: true,
    read: (retries) => findLease(context, target, scope, retries),
    isDone: () => true,
    timedOut: () => ({ message: 'the lease could not be looked up in time', fix: 'check `kobe status`' }),
  })
  return { id, leftMs: leftMs() }
}

export async function findLease(
  context: CommandContext,
  target: string | undefined,
  scope: LeaseScope = 'active',
  retries?: CallOptions,
): Promise<string> {
  const id = await findLeaseIfAny(context, target, scope, retries)
  if (id !== undefined) return id
  throw new UserError(noLeaseText(target, scope), { fix: '`kobe list` shows your leases', exitCode: EXIT.notFound })
}

const kindOf = (scope: LeaseScope): string => (scope === 'active' ? 'active lease' : 'lease')

export const noLeaseText = (target: string | undefined, scope: LeaseScope): string =>
  target === undefined ? `you have no ${kindOf(scope)}` : `no ${kindOf(scope)} has the alias or pool ${target}`

/** Like `findLease`, but returns undefined if nothing matches. */
export async function findLeaseIfAny(
  context: CommandContext,
  target: string | undefined,
  scope: LeaseScope,
  retries?: CallOptions,
): Promise<string | undefined> {
  const named = searchLeases(await leasesFor(context, target, retries), target, scope)
  const [only, ...others] = named
  // An ended lease may no longer be listed; the server decides whether the ID exists.
  if (only === undefined) return target?.startsWith('lease-') ? target : undefined
  if (others.length === 0) return only.id
  const rows = named.map(({ id, profile, phase, alias = '' }) => [id, profile, phase, alias])
  const chosen = await choose(context, 'Which lease?', rows)
  if (chosen !== undefined) return chosen
  throw usageError(
    `${named.length} ${kindOf(scope)}s match: ${named.map(({ id }) => id).join(', ')}`,
    'pass one of these IDs',
  )
}

/** A request by ID has retries of its own and must not depend on the list. */
async function leasesFor(context: CommandContext, target = '', retries?: CallOptions) {
  if (!/^lease-[0-9a-f]{12}$/.test(target)) return await context.call('listLeases', {}, retries)
  return (await context.call('listLeases', {}, { ...retries, maxRetries: 0 }).catch(ignoreError())) ?? []
}

function searchLeases(
  all: readonly LeaseSummary[],
  target: string | undefined,
  scope: LeaseScope,
): readonly LeaseSummary[] {
  const active = all.filter(isActive)
  const ended = all.filter((lease) => !isActive(lease))
  const order = { active: [active], 'active first': [active, ended], 'ended first': [ended, active] }[scope]
  const named = order.map((leases) => (target === undefined ? leases : matching(leases, target)))
  return named.find((leases) => leases.length > 0) ?? []
}

/** An ID takes precedence over an alias, and an alias over a pool name. */
function matching(leases: readonly LeaseSummary[], target: string): readonly LeaseSummary[] {
  const matches = (['id', 'alias', 'profile'] as const).map((key) => leases.filter((lease) => lease[key] === target))
  return matches.find((candidates) => candidates.length > 0) ?? []
}

/** `purpose` ends the error for a lease without a cluster. */
export async function boundLease(context: CommandContext, id: string, purpose: string) {
  const lease = await context.call('getLease', { params: { id } })
  const { kubeconfig, cluster_name: member, phase, message } = lease
  if (kubeconfig === undefined || member === undefined) {
    const fix = phase === 'Pending' ? `run \`kobe wait ${id}\` first` : 'lease another cluster'
    throw new UserError(`${id} is ${phase} and has no cluster to ${purpose}`, {
      why: message,
      fix,
      exitCode: EXIT.unavailable,
    })
  }
  return { id, kubeconfig, member, specHash: lease.spec_hash }
}
