/**
 * Checks whether the workloads in a member have started, and records the result in the member's status for as long as
 * its pool needs it. A Ready member is checked in the background. If the pool can fall back to an earlier template, a
 * member of a template that has not worked yet stays Creating until its addons have started, so that no lease gets it
 * too early.
 */

import { parseTimestamp } from '../../api/timestamp.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import {
  asksForFallback,
  awaitedWorkloads,
  awaitsAddons,
  describeAddon,
  hasFallback,
  haveStarted,
  holdsForAddons,
} from '../pool/addon-workloads.ts'
import { resolvePoolOptions } from '../pool/resolve-options.ts'
import { isUpgradeUnproven } from '../pool/revisions/history.ts'
import { settle, statusOf } from './instance-status.ts'
import type { InstanceObserved } from './observed.ts'
import { pollSoon, type Step } from './step.ts'

/** The longest interval between two checks of a member's workloads, while the member is Creating and once it is Ready. */
const MAX_POLL_MS = { creating: 2_000, ready: 30_000 }

const FIRST_RESULT_MS = 10_000

const poolOf = ({ pool }: InstanceObserved): ClusterPool | undefined => (pool.state === 'found' ? pool.pool : undefined)

export const latestWorkloads = ({ evidence, instance }: InstanceObserved) =>
  evidence.workloads?.result ?? instance.status?.workloads

/**
 * Plans the background check of a Ready member's workloads. A check that failed or found an unstarted workload is
 * repeated even after the template is known to work, so that the recorded result does not go stale.
 */
export function watchWorkloads(observed: InstanceObserved, now: number): Step {
  const pool = poolOf(observed)
  if (pool === undefined || !holdsForAddons(pool.spec)) return {}
  const workloads = latestWorkloads(observed)
  const isDue =
    workloads === undefined
      ? awaitsAddons(pool) || pool.status?.excusedWorkloads !== undefined
      : workloads.error !== undefined || workloads.notStarted.length > 0
  return isDue ? pollSoon({ kind: 'CheckWorkloads' }, observed.evidence.workloads, MAX_POLL_MS.ready, now) : {}
}

/**
 * Uses a Leased member to learn whether the addons of the pool's current template start, while the pool does not know
 * that yet. It adds a check of the member's workloads to `step` or, once a check has found the addons started, records
 * that in the status. Failures are never recorded, because the lease holder may have caused them, and the holder's own
 * workloads are left out.
 */
export function proveInUse(observed: InstanceObserved, step: Step, now: number): Step {
  const { instance, evidence } = observed
  const pool = poolOf(observed)
  const status = step.status ?? statusOf(instance)
  if (pool === undefined || !awaitsAddons(pool) || status.specHash !== pool.status?.currentSpecHash) return step
  const excused = pool.status?.excusedWorkloads
  const found = evidence.workloads?.result
  if (haveStarted(pool.spec, status.workloads, excused)) return step
  if (haveStarted(pool.spec, found, excused))
    return { ...step, status: { ...status, workloads: { notStarted: awaitedWorkloads(pool.spec, found) } } }
  const { actions = [], wakeAt = [] } = pollSoon({ kind: 'CheckWorkloads' }, evidence.workloads, MAX_POLL_MS.ready, now)
  return { ...step, actions: actions.concat(step.actions ?? []), wakeAt: wakeAt.concat(step.wakeAt ?? []) }
}

/**
 * Keeps a member that has passed its readiness gates in Creating while its addons' workloads start. It returns
 * undefined if the member may become Ready.
 */
export function awaitWorkloads(observed: InstanceObserved, now: number): Step | undefined {
  const { instance, evidence } = observed
  const pool = poolOf(observed)
  if (pool === undefined || !isTrial(observed, pool)) return undefined
  if (!withholdsUnstarted(pool) && !awaitsFirstResult(observed, pool, now)) return undefined
  const workloads = latestWorkloads(observed)
  const excused = pool.status?.excusedWorkloads
  if (haveStarted(pool.spec, workloads, excused)) return undefined
  const [first] = awaitedWorkloads(pool.spec, workloads, excused)
  const message = first
    ? describeAddon(first)
    : (workloads?.error ?? 'waiting for the workloads of its addons to start')
  const { activeBootstrap: _done, ...before } = statusOf(instance)
  const status = { ...before, provisioned: true, ...(workloads && { workloads }) }
  return {
    ...pollSoon({ kind: 'CheckWorkloads' }, evidence.workloads, MAX_POLL_MS.creating, now),
    status: settle(instance, status, { reason: Reason.AddonsStarting, message, notice: Reason.AddonsStarting }, now),
  }
}

/**
 * Reports whether the pool offers no member of an unproven template before its addons have started. By default, that
 * begins once some template has worked, because until then the pool has nothing better to offer.
 */
const withholdsUnstarted = ({ spec, status }: ClusterPool): boolean =>
  asksForFallback(spec) || (hasFallback(spec) && status?.workingSpecHash !== undefined)

/**
 * Reports whether the member's addons must be checked because its template has not worked yet. A member that is built
 * for a snapshot is exempt, because it is never leased; the members restored from it are checked instead.
 */
function isTrial({ instance: { status } }: InstanceObserved, { spec, status: pool }: ClusterPool): boolean {
  const isProven = [pool?.fallback?.specHash, pool?.workingSpecHash].includes(status?.specHash)
  return holdsForAddons(spec) && !isProven && status?.golden === undefined
}

/**
 * Reports whether a member should wait briefly for its addons to start or to show a fault. It waits only if its pool is
 * trying a template that has not worked yet. Without the wait, in a pool without a fallback, a queue of short jobs
 * could use up each member before it is checked, and the template would get no result.
 */
function awaitsFirstResult(observed: InstanceObserved, pool: ClusterPool, now: number): boolean {
  const workloads = latestWorkloads(observed)
  if (
    !(isUpgradeUnproven(pool) || isOutrunByJobs(pool)) ||
    workloads?.error ||
    awaitedWorkloads(pool.spec, workloads, pool.status?.excusedWorkloads).some(({ reason }) => reason)
  )
    return false
  const firstLook = observed.evidence.workloads?.since ?? now
  const timeoutAt =
    (parseTimestamp(observed.instance.status?.stateSince) ?? now) + resolvePoolOptions(pool.spec, 1).creatingTimeoutMs
  return now - firstLook < Math.min(FIRST_RESULT_MS, (timeoutAt - firstLook) / 2)
}

/**
 * Reports whether jobs have taken members of a new pool before those showed if its template works. The first members of
 * a pool never wait for their addons, so that its first jobs start as early as they can.
 */
function isOutrunByJobs({ status }: ClusterPool): boolean {
  if (!status?.trial?.first || status.trial.failure !== undefined) return false
  return status.lastReadyMaxIndex > 0 && status.highestIndex > status.ready + status.creating
}
