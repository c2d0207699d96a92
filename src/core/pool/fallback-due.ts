/**
 * Decides when a pool whose template has not worked yet begins to fall back. A pool that asks for the fallback does so
 * at once. By default, a pool falls back in these cases:
 * - The new template has shown a fault.
 * - The pool has a Ready member, and either its upgrade is held anyway or jobs are using up its members. A pool without
 *   a Ready member builds from the new template, or else the first job after an edit of a pool that is scaled to zero
 *   would get the old one.
 */
import { asksForFallback, awaitedWorkloads, hasFallback, holdsForAddons } from './addon-workloads.ts'
import { revisionBegan } from './fallback.ts'
import { isOfCurrentRevision, type Member } from './member.ts'
import type { PoolObserved } from './observed.ts'
import { type History, hasNewGates } from './revisions/history.ts'
import { unsupportedParts } from './unsupported.ts'

/** The parts of the template's proof that decide. */
interface Evidence {
  readonly triesGates?: boolean
  readonly workingSpecHash: string | undefined
  readonly excused: readonly string[]
}

export function isFallbackDue(
  observed: PoolObserved,
  history: History,
  proof: Evidence,
  members: readonly Member[],
): boolean {
  const { spec } = observed.pool
  if (asksForFallback(spec)) return true
  if (!hasFallback(spec) || proof.workingSpecHash === undefined) return false
  const began = revisionBegan(history)
  const isUsedUp = members.some(({ bucket, since }) => bucket === 'leased' && since >= began)
  const isHeld = holdsForAddons(spec) || proof.triesGates === true
  if ((isHeld || isUsedUp) && members.some(({ bucket }) => bucket === 'ready')) return true
  return showsFault(observed, proof, members) || isDueByStatus(observed, members)
}

function showsFault(observed: PoolObserved, { excused }: Evidence, members: readonly Member[]): boolean {
  const isFaulty = ({ failed, unschedulable, workloads }: Member): boolean =>
    failed || unschedulable || awaitedWorkloads(observed.pool.spec, workloads, excused).some(({ reason }) => reason)
  return members.filter(isOfCurrentRevision).some(isFaulty) || unsupportedParts(observed).length > 0
}

/** Reports whether the template cannot be read, has failed before, or has a fallback that still has unleased members. */
function isDueByStatus({ pool: { status }, specHash }: PoolObserved, members: readonly Member[]): boolean {
  if (specHash.state !== 'known') return true
  if (status?.currentSpecHash !== specHash.hash || hasNewGates(status, specHash)) return false
  const { consecutiveFailures, trial, fallback } = status
  const isRefill = ({ bucket, specHash: hash }: Member): boolean =>
    (bucket === 'creating' || bucket === 'ready') && hash === fallback?.specHash
  const hasFailed = consecutiveFailures > 0 || (trial?.failure ?? trial?.workload) !== undefined
  return hasFailed || (fallback !== undefined && members.some(isRefill))
}
