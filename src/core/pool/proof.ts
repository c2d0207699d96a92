/**
 * Whether the current template works. It is proven once one of its members is Ready and the workloads of that member's addons have
 * started. Until then the upgrade is held, so that a broken template does not replace a working one. The proof is stored in the pool's
 * status, because the member that gave it may be leased and gone a moment later.
 */
import type { UnstartedWorkload } from '../../api/v1alpha1/cluster-instance.ts'
import { awaitedWorkloads, hasFallback, haveStarted, holdsForAddons } from './addon-workloads.ts'
import type { Member } from './member.ts'
import type { PoolObserved } from './observed.ts'

export interface Proof {
  /** The current template is not proven. Always false in a pool that has neither addons to wait for nor a fallback. */
  readonly isPending: boolean
  readonly workingSpecHash: string | undefined
  /** The workloads that did not start in the old members either. */
  readonly excused: readonly string[]
}

/** A workload without a known fault is taken to be starting for this long. */
const STARTING_MS = 60_000

export const startingUntil = ({ since }: Member): number => since + STARTING_MS

export const isFailing = (member: Member, { reason }: UnstartedWorkload, now: number): boolean =>
  reason !== undefined || now >= startingUntil(member)

export function proofOf(observed: PoolObserved, members: readonly Member[], now: number): Proof {
  const { specHash, pool } = observed
  const { spec, status } = pool
  if (!holdsForAddons(spec) && !hasFallback(spec)) return { isPending: false, workingSpecHash: undefined, excused: [] }
  const stored = { workingSpecHash: status?.workingSpecHash, excused: status?.excusedWorkloads ?? [] }
  if (specHash.state !== 'known') return { isPending: true, ...stored }
  if (specHash.hash === stored.workingSpecHash) return { isPending: false, ...stored }
  // Under a fallback, the old members may be seconds old. What their template was proven with is more reliable.
  const excused = hasFallback(spec) && observed.lastWorking ? stored.excused : failingInAllOld(members, now)
  const witness = members.find(
    (member) =>
      member.specHash === specHash.hash &&
      member.readySince !== undefined &&
      (!holdsForAddons(spec) || haveStarted(spec, member.workloads, excused)),
  )
  if (witness === undefined) return { isPending: true, workingSpecHash: stored.workingSpecHash, excused }
  const notStarted = awaitedWorkloads(spec, witness.workloads).map(({ workload }) => workload)
  return { isPending: false, workingSpecHash: specHash.hash, excused: notStarted }
}

export const failingIn = (member: Member, now: number): string[] =>
  (member.workloads?.notStarted ?? []).filter((one) => isFailing(member, one, now)).map(({ workload }) => workload)

/** Leased members are left out: their last check may be from before their pods had time to start. */
function failingInAllOld(members: readonly Member[], now: number): string[] {
  const old = members.filter(({ bucket, drifted }) => bucket === 'ready' && drifted)
  const [first = [], ...others] = old.map((member) => failingIn(member, now))
  return first.filter((workload) => others.every((failing) => failing.includes(workload)))
}
