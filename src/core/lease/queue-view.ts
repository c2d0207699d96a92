/**
 * State shared by the reconciles of a pool's waiting leases: queue order, assignments and members. Each part is computed
 * lazily and once.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { once } from '../../base/once.ts'
import { isGolden, type Member, toMember } from '../pool/member.ts'
import { SPEC_HASH_VERSION } from '../pool/spec-hash.ts'
import { type Allowance, assign } from './assign.ts'
import { type Candidate, candidatesOf } from './candidates.ts'
import { type LastServed, queueOrder } from './queue.ts'

/** A member whose probe passed so recently is handed out without another. */
export const PROBE_FRESH_MS = 2_000

/** The last probe of a member, by any controller. */
export interface LastProbe {
  readonly healthy: boolean
  /** Epoch milliseconds. */
  readonly at: number
}

export interface QueueView {
  /** Place of the lease with that UID, 1 is next; 0 when it is not in the queue. */
  position(uid: string): number
  /** The member assigned to the lease. */
  memberFor(uid: string): ClusterInstance | undefined
  members(): readonly Member[]
  /** When members that failed their probe just now may be tried again, epoch milliseconds; the view is outdated then. */
  readonly retryAt: readonly number[]
}

export interface QueueInput {
  readonly pool: ClusterPool | undefined
  /** Every Pending lease of the pool. */
  readonly pending: readonly ClusterLease[]
  /** Called to explain why a lease waits, or to find the free members. */
  readonly instances: () => readonly ClusterInstance[]
  /** UIDs of members that other leases have, or had. Default: none. */
  readonly taken?: ReadonlySet<string>
  /** Free members that no pending lease has chosen and no other has taken, best first. Default: found among the instances. */
  readonly candidates?: Iterable<Candidate>
  readonly probes: ReadonlyMap<string, LastProbe>
  readonly lastServed: LastServed
  /** Default: no limits. */
  readonly allowance?: Allowance
}

/** `now` is epoch milliseconds. */
export function viewQueue(input: QueueInput, now: number): QueueView {
  const { pool, pending, probes, lastServed } = input
  const queue = once(() => queueOrder(pending, lastServed))
  const places = once(() => new Map(queue().map((lease, index) => [lease.metadata.uid, index + 1])))
  const retryAt: number[] = []
  const matched = once(() => {
    if (pool === undefined) return new Map<string, Candidate>()
    const candidates = input.candidates ?? candidatesOf(pool, input.instances(), input)
    return assign(queue(), passing(candidates, { probes, now, retryAt }), input.allowance)
  })
  return {
    position: (uid) => places().get(uid) ?? 0,
    memberFor: (uid) => matched().get(uid)?.instance,
    members: once(() => membersOf(pool, input.instances())),
    get retryAt() {
      matched()
      return retryAt
    },
  }
}

/** Skips members that just failed a probe, and adds the time of their next try to `retryAt`. */
function* passing(
  candidates: Iterable<Candidate>,
  { probes, now, retryAt }: { readonly probes: QueueInput['probes']; readonly now: number; readonly retryAt: number[] },
): Iterable<Candidate> {
  for (const candidate of candidates) {
    const until = failedProbeUntil(probes, candidate.uid, now)
    if (until === undefined) yield candidate
    else retryAt.push(until)
  }
}

/** Returns when a member that has just failed its probe may be offered again, or undefined if it may be offered now. */
export function failedProbeUntil(probes: QueueInput['probes'], uid: string, now: number): number | undefined {
  const probe = probes.get(uid)
  return probe === undefined || probe.healthy || now - probe.at >= PROBE_FRESH_MS
    ? undefined
    : probe.at + PROBE_FRESH_MS
}

function membersOf(pool: ClusterPool | undefined, instances: readonly ClusterInstance[]): readonly Member[] {
  const hash = pool?.status?.currentSpecHash
  const specHash =
    hash === undefined
      ? ({ state: 'unreadable', reason: Reason.NotObserved, message: '' } as const)
      : ({ state: 'known', hash, version: pool?.status?.specHashSources?.version ?? SPEC_HASH_VERSION } as const)
  return instances.filter((instance) => !isGolden(instance)).map((instance) => toMember(instance, specHash))
}
