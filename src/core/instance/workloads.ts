/**
 * Checks whether the workloads of a member have started, and records the result for its pool. That happens only before a lease, because
 * a holder can change the workloads, and only while the pool needs to know. A Ready member is checked in the background. Under a
 * fallback, a member of an unproven template stays Creating until its addons have started, so that no lease gets it before.
 */
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import {
  awaitedWorkloads,
  awaitsAddons,
  describeWorkload,
  hasFallback,
  haveStarted,
  holdsForAddons,
} from '../pool/addon-workloads.ts'
import { settle, statusOf } from './instance-status.ts'
import type { InstanceObserved } from './observed.ts'
import { pollSoon, type Step } from './step.ts'

/** A workload that never starts is looked at for as long as its member is free. */
const LONGEST_POLL_MS = { creating: 2_000, ready: 30_000 }

const poolOf = ({ pool }: InstanceObserved): ClusterPool | undefined => (pool.state === 'found' ? pool.pool : undefined)

export const latestWorkloads = ({ evidence, instance }: InstanceObserved) =>
  evidence.workloads?.result ?? instance.status?.workloads

/** For a Ready member. A check that found a workload missing is repeated even after the proof, so that the record does not go stale. */
export function watchWorkloads(observed: InstanceObserved, now: number): Step {
  const pool = poolOf(observed)
  if (pool === undefined || !holdsForAddons(pool.spec)) return {}
  const workloads = latestWorkloads(observed)
  const isDue =
    workloads === undefined
      ? awaitsAddons(pool) || pool.status?.excusedWorkloads !== undefined
      : workloads.error !== undefined || workloads.notStarted.length > 0
  return isDue ? pollSoon({ kind: 'CheckWorkloads' }, observed.evidence.workloads, LONGEST_POLL_MS.ready, now) : {}
}

/** For a member that has passed its gates. Returns undefined if it may become Ready. */
export function awaitWorkloads(observed: InstanceObserved, now: number): Step | undefined {
  const { instance, evidence } = observed
  const pool = poolOf(observed)
  if (pool === undefined || !isTrial(observed, pool)) return undefined
  const workloads = latestWorkloads(observed)
  const excused = pool.status?.excusedWorkloads
  if (haveStarted(pool.spec, workloads, excused)) return undefined
  const [first] = awaitedWorkloads(pool.spec, workloads, excused)
  const message = first
    ? `addon ${first.addon}: ${describeWorkload(first)}`
    : (workloads?.error ?? 'waiting for the workloads of its addons to start')
  const { activeBootstrap: _done, ...before } = statusOf(instance)
  const status = { ...before, provisioned: true, ...(workloads && { workloads }) }
  return {
    ...pollSoon({ kind: 'CheckWorkloads' }, evidence.workloads, LONGEST_POLL_MS.creating, now),
    status: settle(instance, status, { reason: Reason.AddonsStarting, message, notice: Reason.AddonsStarting }, now),
  }
}

/** A golden member is never leased. The members that are restored from it are checked instead. */
function isTrial({ instance: { status }, template }: InstanceObserved, { spec, status: pool }: ClusterPool): boolean {
  const isProven = template !== undefined || status?.specHash === pool?.workingSpecHash
  return hasFallback(spec) && holdsForAddons(spec) && !isProven && status?.golden === undefined
}
