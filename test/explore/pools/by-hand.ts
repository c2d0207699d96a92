/** Changes that someone can make to a member's status with `kubectl edit --subresource=status`, or by restoring a backup. */
import type { ClusterInstance, InstanceStatus } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import { ConditionType, setCondition } from '../../../src/api/v1alpha1/conditions.ts'

/**
 * Yields each change, labelled by the state it imitates. Only members that were once ready are changed, because an unused member can be
 * offered again.
 */
export function* changesByHand(
  { metadata, status }: ClusterInstance,
  leases: readonly ClusterLease[],
  now: number,
): Generator<readonly [what: string, status: InstanceStatus]> {
  if (!status?.readySince) return
  const { leaseRef: _lease, binding: _binding, ...free } = status
  yield ['free', { ...free, phase: 'Ready' }]
  yield ['new', { ...free, phase: 'Creating' }]
  yield ['on its way out', { ...free, phase: 'Recycling' }]
  const isHeld = leases.some(
    (lease) => lease.status?.phase === 'Bound' && lease.status.binding?.instance.uid === metadata.uid,
  )
  // Without its lease, nothing would show that the member was used.
  if (isHeld) yield ['never used', { ...free, phase: 'Ready', conditions: neverUsed(status, now) }]
  const other = leases.find((lease) => lease.metadata.uid !== status.leaseRef?.uid)?.metadata
  if (status.leaseRef && other?.name !== undefined && other.uid !== undefined)
    yield ['leased by another', { ...status, leaseRef: { name: other.name, uid: other.uid } }]
}

const neverUsed = ({ conditions = [] }: InstanceStatus, now: number) =>
  setCondition(conditions, { type: ConditionType.Ready, status: 'True', reason: 'Ready', message: 'ready' }, now)
