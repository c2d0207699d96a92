/**
 * Whether the current template works. It is proven once one of its members is Ready and the workloads of that member's addons have
 * started. Until then the upgrade is held, so that a broken template does not replace a working one. The proof is stored in the pool's
 * status, because the member that gave it may be leased and gone a moment later. After an edit of the readiness gates, a
 * member must also have passed the new ones.
 */

import type { UnstartedWorkload } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { awaitedWorkloads, hasFallback, haveStarted, holdsForAddons } from './addon-workloads.ts'
import { isOfCurrentRevision, type Member } from './member.ts'
import type { PoolObserved } from './observed.ts'
import { currentRevision, type History, hasUntestedGates } from './revisions/history.ts'

export interface TemplateProof {
  readonly hasWorked: boolean
  /** Old members stay because the current template has not worked. Unless its gates were edited, that needs addons to wait for or a fallback. */
  readonly isPending: boolean
  /** The template has worked, but no member has passed its edited readiness gates. */
  readonly triesGates?: boolean
  readonly workingSpecHash: string | undefined
  /** The workloads that did not start in the old members either. */
  readonly excused: readonly string[]
}

/** A workload without a known fault is taken to be starting for this long. */
const STARTING_MS = 60_000

export const startingUntil = ({ since }: Member): number => since + STARTING_MS

export const isFailing = (member: Member, { reason }: UnstartedWorkload, now: number): boolean =>
  reason !== undefined || now >= startingUntil(member)

/** A member that is still Creating is checked with the current gates, whichever it was created for. */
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
  const proof = proofOfTemplate(observed, members, now)
  if (!proof.hasWorked || !hasUntestedGates(history)) return proof
  const hasPassed = members.some((one) => one.readySince !== undefined && isOfCurrentRevision(one))
  return hasPassed ? proof : { ...proof, hasWorked: false, isPending: true, triesGates: true }
}

function proofOfTemplate(observed: PoolObserved, members: readonly Member[], now: number): TemplateProof {
  const { specHash, pool } = observed
  const { spec, status } = pool
  const stored = { workingSpecHash: status?.workingSpecHash, excused: status?.excusedWorkloads ?? [] }
  const unproven = { ...stored, hasWorked: false, isPending: holdsForAddons(spec) || hasFallback(spec) }
  if (specHash.state !== 'known') return unproven
  if (specHash.hash === stored.workingSpecHash) return { ...stored, hasWorked: true, isPending: false }
  const excused = failingInAllOld(pool, members, now) ?? stored.excused
  const own = members.filter((member) => member.specHash === specHash.hash && member.readySince !== undefined)
  // A holder may have repaired or removed a workload, so a used member proves nothing while a free one shows a fault.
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
 * Returns undefined if the old members cannot tell. Leased ones are left out, because their last check may be from before their pods had
 * time to start. So are those of a failed upgrade, which must not excuse the same fault in the next one.
 */
function failingInAllOld({ spec, status }: ClusterPool, members: readonly Member[], now: number): string[] | undefined {
  const working = status?.workingSpecHash
  const old = members.filter(
    ({ bucket, drifted, specHash }) => bucket === 'ready' && drifted && specHash === (working ?? specHash),
  )
  // Under a fallback, the old members may be seconds old. What their template was proven with is more reliable.
  if (old.length === 0 || (hasFallback(spec) && working !== undefined)) return undefined
  const [first = [], ...others] = old.map((member) => failingIn(member, now))
  return first.filter((workload) => others.every((failing) => failing.includes(workload)))
}
