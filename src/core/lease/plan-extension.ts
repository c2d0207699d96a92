/**
 * Plans the extension of a Bound lease. A lease can be extended at most `maxExtensions` times, and never beyond
 * `boundAt` plus the maximum lifetime that its policy allows.
 */
import { formatDuration } from '../../api/duration.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterLease, LeaseStatus } from '../../api/v1alpha1/cluster-lease.ts'
import { LeasePhase } from '../../api/v1alpha1/phases.ts'
import type { LeasePolicy } from '../access/lease-grant.ts'
import { leaseStatusOf } from './lease-status.ts'

export type ExtensionRefusal = 'NotBound' | 'Expired' | 'MaxExtensions' | 'MaxTtl' | 'InvalidDuration' | 'InvalidState'

type ExtensionPlan =
  /** The extension is allowed. The caller must write `status` with the lease's UID and resourceVersion as preconditions. */
  | { readonly allowed: true; readonly status: LeaseStatus; readonly expiresAt: number }
  | { readonly allowed: false; readonly refusal: ExtensionRefusal; readonly message: string }

/** Plans adding `extendMs` to the lease's current expiry, or returns why that is refused. `now` is in epoch milliseconds. */
export function planExtension(lease: ClusterLease, policy: LeasePolicy, extendMs: number, now: number): ExtensionPlan {
  const status = leaseStatusOf(lease)
  const refused = refusalOf(status, policy, now)
  if (refused !== undefined) return refused
  if (!(extendMs > 0)) return refuse('InvalidDuration', 'Invalid duration: it must be longer than zero')
  const expiresAt = momentOf(status.expiresAt) + extendMs
  const { maxTtlMs = Number.POSITIVE_INFINITY, maxExtensions } = policy
  const longest = momentOf(status.boundAt) + maxTtlMs
  if (expiresAt > longest) return beyond(maxTtlMs, longest)
  const extended = { expiresAt: formatTimestamp(expiresAt), extensionsCount: status.extensionsCount + 1, maxExtensions }
  return { allowed: true, status: { ...status, ...extended }, expiresAt }
}

/**
 * Returns the status of a lease that is kept for debugging. The lease ends `keepMs` from now, or as late as the policy
 * allows. If that is later than the current expiry, it counts as an extension.
 */
export function planKeep(lease: ClusterLease, policy: LeasePolicy, keepMs: number, now: number): LeaseStatus {
  const status = leaseStatusOf(lease)
  const expiry = momentOf(status.expiresAt)
  const longest = momentOf(status.boundAt) + (policy.maxTtlMs ?? Number.POSITIVE_INFINITY)
  const extension = planExtension(lease, policy, Math.min(now + keepMs, longest) - expiry, now)
  const shortened = now + keepMs < expiry ? { ...status, expiresAt: formatTimestamp(now + keepMs) } : status
  return { ...(extension.allowed ? extension.status : shortened), keptAt: formatTimestamp(now) }
}

/**
 * Returns the first reason why the lease cannot be extended. It checks the phase, the timestamps, the expiry and the
 * number of extensions, in that order.
 */
function refusalOf(status: LeaseStatus, { maxExtensions }: LeasePolicy, now: number): ExtensionPlan | undefined {
  if (status.phase !== LeasePhase.Bound) {
    return refuse('NotBound', `Cannot extend TTL: lease is not in Bound phase (current: ${status.phase})`)
  }
  const expiry = momentOf(status.expiresAt)
  if (Number.isNaN(expiry) || Number.isNaN(momentOf(status.boundAt))) {
    return refuse('InvalidState', 'Cannot extend TTL: the lease has no readable boundAt and expiresAt')
  }
  if (now >= expiry) return refuse('Expired', `Cannot extend TTL: the lease expired at ${formatTimestamp(expiry)}`)
  const used = status.extensionsCount >= maxExtensions
  return used ? refuse('MaxExtensions', `Maximum extensions (${maxExtensions}) reached`) : undefined
}

/** Parses a timestamp to epoch milliseconds, or returns NaN if it is missing or invalid. */
const momentOf = (text: string | undefined): number => parseTimestamp(text) ?? Number.NaN

const refuse = (refusal: ExtensionRefusal, message: string): ExtensionPlan => ({ allowed: false, refusal, message })

const beyond = (maxTtlMs: number, longest: number): ExtensionPlan =>
  refuse(
    'MaxTtl',
    `Extension would exceed maximum TTL (${formatDuration(maxTtlMs)}). Max expiry: ${formatTimestamp(longest)}`,
  )
