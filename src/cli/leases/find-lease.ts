/**
 * Resolves a command's lease argument to a lease ID. The argument may be an ID, an alias, or a pool in which the user
 * has one active lease, or it may be omitted.
 */

import type { CallOptions, LeaseSummary } from '../../client/api.ts'
import { ignoreError } from '../../client/errors.ts'
import { poll } from '../../client/poll.ts'
import { countDown } from '../../client/retry.ts'
import { requireKubeconfigRight } from '../../client/wait-for-lease.ts'
import type { ArgumentDefinition, CommandContext } from '../define-command.ts'
import { choose } from '../terminal/choose.ts'
import { EXIT, UserError, usageError } from '../user-error.ts'

export const LEASE_ARGUMENT: ArgumentDefinition = {
  name: 'lease',
  description: 'lease id, alias or pool (default: your only active lease)',
  required: false,
  complete: 'lease',
}

const ACTIVE: ReadonlySet<string> = new Set(['Pending', 'Bound'])

export const isActive = (lease: LeaseSummary): boolean => ACTIVE.has(lease.phase)

/** Returns the caller's Pending and Bound leases. */
export async function activeLeases(context: CommandContext, limits?: CallOptions): Promise<readonly LeaseSummary[]> {
  return (await context.call('listLeases', {}, limits)).filter(isActive)
}

/** Which leases to search, and in which order. */
type LeaseScope = 'active' | 'active first' | 'ended first'

/**
 * Resolves a lease argument for a command that waits, and so keeps retrying while the server is unreachable. Returns
 * the lease's ID and what is left of `timeoutMs`.
 */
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
  const found = await findLeaseIfAny(context, target, scope, retries)
  if (found !== undefined) return found.id
  throw new UserError(noLeaseText(target, scope), { fix: '`kobe list` shows your leases', exitCode: EXIT.notFound })
}

const kindOf = (scope: LeaseScope): string => (scope === 'active' ? 'active lease' : 'lease')

export const noLeaseText = (target: string | undefined, scope: LeaseScope): string =>
  target === undefined ? `you have no ${kindOf(scope)}` : `no ${kindOf(scope)} has the alias or pool ${target}`

/**
 * Returns the ID of the lease that `target` names, or undefined if none matches. If several match, it asks the user on
 * a terminal, and otherwise throws. `shownPhase` is the phase that the question has shown for the chosen lease.
 */
export async function findLeaseIfAny(
  context: CommandContext,
  target: string | undefined,
  scope: LeaseScope,
  retries?: CallOptions,
): Promise<{ readonly id: string; readonly shownPhase?: string | undefined; readonly isUnlisted?: true } | undefined> {
  const named = searchLeases(await leasesFor(context, target, retries), target, scope)
  const [only, ...others] = named
  // An argument that looks like an ID is passed on even if it is not in the list, because an ended lease may be missing
  // there. The server decides whether it exists.
  if (only === undefined) return target?.startsWith('lease-') ? { id: target, isUnlisted: true } : undefined
  if (others.length === 0) return { id: only.id }
  const rows = named.map(({ id, profile, phase, alias = '' }) => [id, profile, phase, alias])
  const chosen = await choose(context, 'Which lease?', rows)
  if (chosen !== undefined) return { id: chosen, shownPhase: named.find(({ id }) => id === chosen)?.phase }
  throw usageError(
    `${named.length} ${kindOf(scope)}s match: ${named.map(({ id }) => id).join(', ')}`,
    'pass one of these IDs',
  )
}

/**
 * Lists the caller's leases. If `target` is a full lease ID, the list is tried only once and a failure is ignored,
 * because the later request by ID has its own retries and does not need the list.
 */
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

/** Returns the leases that `target` names. A matching ID takes precedence over an alias, and an alias over a pool name. */
function matching(leases: readonly LeaseSummary[], target: string): readonly LeaseSummary[] {
  const matches = (['id', 'alias', 'profile'] as const).map((key) => leases.filter((lease) => lease[key] === target))
  return matches.find((candidates) => candidates.length > 0) ?? []
}

/**
 * Returns the kubeconfig and member name of a lease, and throws if it has no cluster. `purpose` is the verb that
 * completes the error "has no cluster to ...".
 */
export async function boundLease(context: CommandContext, id: string, purpose: string) {
  const lease = await context.call('getLease', { params: { id } })
  requireKubeconfigRight(lease)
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
