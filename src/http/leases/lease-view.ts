/**
 * Converts a ClusterLease to its API response. Field names are in snake_case, each field has one spelling, and absent
 * fields are omitted rather than null.
 */

import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { findCondition } from '../../api/v1alpha1/conditions.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { idleTimeoutOf } from '../../core/lease/idle.ts'
import { phaseOf } from '../../core/lease/lease-state.ts'
import { whyEnded, whyNotReady } from '../../core/lease/trouble.ts'
import type { HttpDeps } from '../deps.ts'
import type { LeaseDetail, LeaseSummary } from './lease-schema.ts'

export function leaseSummary(lease: ClusterLease, waiting: WaitingView = waitingOf(lease)): LeaseSummary {
  const { spec, status } = lease
  return omitUndefined({
    id: lease.metadata.name,
    phase: phaseOf(lease),
    profile: spec.poolRef,
    team: spec.requester.team,
    from: spec.from?.name,
    cluster_name: status?.clusterName,
    url: status?.url,
    expires_at: status?.expiresAt,
    idle_timeout: status?.keptAt ? undefined : idleTimeoutOf(lease),
    kept_at: status?.keptAt,
    last_heartbeat: status?.lastHeartbeat,
    queue_position: status?.queuePosition || undefined,
    diagnostics_url: status?.diagnosticsUrl,
    cleanup_mode: spec.cleanupMode === 'Standard' ? undefined : spec.cleanupMode,
    alias: spec.alias,
    job: jobOf(lease),
    metadata: spec.metadata,
    ...waiting,
  })
}

const RUN_URL = /^https?:\/\/[\w.:/-]{1,300}\/(actions\/runs|-\/jobs)\/\d+$/

/**
 * Returns the name and URL of the CI job that holds a lease. Other users can see these, while the rest of the metadata
 * is private, so the URL must look like the ones that Kobe's GitHub action and GitLab template write.
 */
export function jobOf({ spec }: ClusterLease): LeaseSummary['job'] {
  const { job, run } = spec.metadata ?? {}
  return typeof job === 'string' && typeof run === 'string' && RUN_URL.test(run)
    ? { name: job.slice(0, 160), url: run }
    : undefined
}

export function leaseDetail(lease: ClusterLease, waiting: WaitingView = waitingOf(lease)): LeaseDetail {
  const { status } = lease
  const conditions = status?.conditions ?? []
  return omitUndefined({
    ...leaseSummary(lease, waiting),
    ttl: lease.spec.ttl,
    created_at: lease.metadata.creationTimestamp,
    bound_at: status?.boundAt,
    extensions: status?.extensionsCount || undefined,
    conditions: conditions.length === 0 ? undefined : [...conditions],
    teardown_receipt: status?.teardownReceipt,
  })
}

export interface WaitingView {
  ready?: boolean
  reason?: string
  message?: string
  waits_for?: string[]
  estimate_seconds?: number
  queue_timeout_seconds?: number
  estimate_basis?: NonNullable<LeaseSummary['estimate_basis']>
}

/** Returns the last reported reason why a lease is waiting, why its cluster is down, or why it has ended. */
export function waitingOf(lease: ClusterLease): WaitingView {
  const { status } = lease
  const phase = phaseOf(lease)
  if (phase !== 'Pending') {
    const cause = whyNotReady(lease) ?? whyEnded(lease)
    const ready = phase === 'Bound' ? cause === undefined : undefined
    return omitUndefined({ ready, reason: cause?.reason, message: status?.message })
  }
  const bound = findCondition(status?.conditions, 'Bound')
  const satisfiable = findCondition(status?.conditions, 'Satisfiable')
  const condition = satisfiable?.status === 'False' ? satisfiable : bound
  return {
    reason: condition?.reason ?? 'NotObserved',
    message: status?.message ?? condition?.message ?? 'the request is accepted and not processed yet',
  }
}

/** Returns the download URL of a lease's diagnostics bundle. It is absolute, because clients store it. */
export const diagnosticsUrl = ({ endpoint }: Pick<HttpDeps, 'endpoint'>, id: string): string =>
  `${endpoint().publicUrl}/v1/leases/${id}/diagnostics/bundle`
