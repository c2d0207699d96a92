/**
 * Checks the pool invariants that are cheap to check at runtime; tests check the others. A violation is a bug, and is
 * logged and counted in `kobe_invariant_violations_total`.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { PoolStatus } from '../../api/v1alpha1/cluster-pool.ts'
import { isGolden } from './member.ts'
import type { PoolObserved } from './observed.ts'

interface BrokenInvariant {
  /** The invariant's ID in design/architecture.md: `I1` or `I3`. */
  readonly invariant: string
  readonly message: string
}

export const CHECKED_INVARIANTS = ['I1', 'I3'] as const

export function brokenInvariants({ instances }: PoolObserved, status: PoolStatus): BrokenInvariant[] {
  const members = instances.filter((instance) => !isGolden(instance))
  return [...oneMemberEach(instances), ...bucketsAddUp(members, status)]
}

/** Checks that no lease has more than one member (invariant I1). */
function oneMemberEach(instances: readonly ClusterInstance[]): BrokenInvariant[] {
  const holders = new Map<string, string>()
  const broken: BrokenInvariant[] = []
  for (const { metadata, status } of instances) {
    const lease = status?.phase === 'Leased' ? status.leaseRef?.uid : undefined
    if (lease === undefined) continue
    const other = holders.get(lease)
    if (other !== undefined)
      broken.push({ invariant: 'I1', message: `one lease holds both ${other} and ${metadata.name}` })
    holders.set(lease, metadata.name)
  }
  return broken
}

/** Checks that the member counts in the pool's status add up to the number of members (invariant I3). */
function bucketsAddUp(instances: readonly ClusterInstance[], status: PoolStatus): BrokenInvariant[] {
  const { ready, leased, creating, recycling, unhealthy, quarantined } = status
  const sum = ready + leased + creating + recycling + unhealthy + quarantined
  if (sum === instances.length) return []
  return [{ invariant: 'I3', message: `the buckets hold ${sum} members, there are ${instances.length}` }]
}
