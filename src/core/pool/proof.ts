/**
 * Decides whether the current template works. It is proven to work once one of its members is Ready and the workloads
 * of that member's addons have started. Until then the upgrade may be held (see `isPending`), so that a broken template
 * does not replace a working one. The result is stored in the pool's status, because that member may be leased and gone
 * a moment later. After the readiness gates are edited, a member must also have passed the new gates.
 */

import type { UnstartedWorkload } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { awaitedWorkloads, hasFallback, haveStarted, holdsForAddons } from './addon-workloads.ts'
import { isFallbackDue } from './fallback-due.ts'
import { isOfCurrentRevision, type Member } from './member.ts'
import type { PoolObserved } from './observed.ts'
import { currentRevision, type History, hasUntestedGates } from './revisions/history.ts'

export interface TemplateProof {
  readonly hasWorked: boolean
  /**
   * True while outdated members are kept because the current template has not worked yet. This applies only if the pool
   * has addons to wait for, falls back, or has edited readiness gates.
   */
  readonly isPending: boolean
  /** True if the pool should be refilled from the last template that worked, if it has one. */
  readonly fallsBack?: boolean
  /** True if the template has worked, but no member has passed its edited readiness gates. */
  readonly triesGates?: boolean
  readonly workingSpecHash: string | undefined
  /** The workloads that the upgrade does not wait for, because they did not start in the old members either. */
  readonly excused: readonly string[]
}

/** How long an unstarted workload that shows no specific fault counts as still starting. After that it counts as failing. */
const STARTING_MS = 60_000

export const startingUntil = ({ since }: Member): number => since + STARTING_MS

export const isFailing = (member: Member, { reason }: UnstartedWorkload, now: number): boolean =>
  reason !== undefined || now >= startingUntil(member)

/**
 * Sets `hasOldGates` on members that became Ready under earlier readiness gates, while the current gates are untested.
 * A member that is still Creating is left out, because it is checked against the current gates.
 */
export function markOldGates(members: Member[], history: History): Member[] {
  if (!hasUntestedGates(history)) return members
  const gates = currentRevision(history)?.gates
  return members.map((one) =>
    one.readySince !== undefined && one.gates !== gates ? { ...one, hasOldGates: true } : one,
  )
}

export function proofOf(
  observed: PoolObserved,
  history: History,
  members: readonly Member[],
  now: number,
): TemplateProof {
  const proof = withGates(proofOfTemplate(observed, members, now), history, members)
  const fallsBack = !proof.hasWorked && isFallbackDue(observed, history, proof, members)
  return fallsBack ? { ...proof, isPending: true, fallsBack } : proof
}

function withGates(proof: TemplateProof, history: History, members: readonly Member[]): TemplateProof {
  if (!proof.hasWorked || !hasUntestedGates(history)) return proof
  const hasPassed = members.some((one) => one.readySince !== undefined && isOfCurrentRevision(one))
  return hasPassed ? proof : { ...proof, hasWorked: false, isPending: true, triesGates: true }
}

function proofOfTemplate(observed: PoolObserved, members: readonly Member[], now: number): TemplateProof {
  const { specHash, pool } = observed
  const { spec, status } = pool
  const stored = { workingSpecHash: status?.workingSpecHash, excused: status?.excusedWorkloads ?? [] }
  const unproven = { ...stored, hasWorked: false, isPending: holdsForAddons(spec) }
  if (specHash.state !== 'known') return unproven
  if (specHash.hash === stored.workingSpecHash) return { ...stored, hasWorked: true, isPending: false }
  const excused = failingInAllOld(pool, members, now) ?? stored.excused
  const own = members.filter((member) => member.specHash === specHash.hash && member.readySince !== undefined)
  // A lease holder may have repaired or removed a workload. A leased member therefore does not prove the template while
  // a free member shows a fault.
  const isRefuted = own.some(
    ({ bucket, workloads }) =>
      bucket === 'ready' && awaitedWorkloads(spec, workloads, excused).some(({ reason }) => reason),
  )
  const witness = own.find(
    ({ bucket, workloads }) =>
      (bucket === 'ready' || !isRefuted) && (!holdsForAddons(spec) || haveStarted(spec, workloads, excused)),
  )
  if (witness === undefined) return { ...unproven, excused }
  const notStarted = awaitedWorkloads(spec, witness.workloads).map(({ workload }) => workload)
  return { hasWorked: true, isPending: false, workingSpecHash: specHash.hash, excused: notStarted }
}

export const failingIn = (member: Member, now: number): string[] =>
  (member.workloads?.notStarted ?? []).filter((one) => isFailing(member, one, now)).map(({ workload }) => workload)

/**
 * Returns the workloads that fail in every free member of the previous template, or undefined if those members give no
 * reliable answer. Leased members are left out, because their last check may be from before their pods had time to
 * start. Members of a failed upgrade are left out too, so that their fault is not tolerated in the next upgrade.
 */
function failingInAllOld({ spec, status }: ClusterPool, members: readonly Member[], now: number): string[] | undefined {
  const working = status?.workingSpecHash
  const old = members.filter(
    ({ bucket, drifted, specHash }) => bucket === 'ready' && drifted && specHash === (working ?? specHash),
  )
  // During a fallback, members of the old template may be only seconds old and still starting. The list that was stored
  // when their template was proven is more reliable.
  const isYoung = (member: Member): boolean => now < startingUntil(member)
  if (old.length === 0 || (hasFallback(spec) && working !== undefined && old.some(isYoung))) return undefined
  const [first = [], ...others] = old.map((member) => failingIn(member, now))
  return first.filter((workload) => others.every((failing) => failing.includes(workload)))
}
