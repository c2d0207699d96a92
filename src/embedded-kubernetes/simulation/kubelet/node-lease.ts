/** Builds and renews the Lease that a simulated kubelet uses as its heartbeat. */
import { type CoordinationLease, NODE_LEASE_NAMESPACE } from '../../../api/builtin/coordination.ts'
import { NODES, type Node } from '../../../api/builtin/node.ts'
import { apiVersionOf, type Draft } from '../../../api/resource.ts'

const LEASE_SECONDS = 40

/** Formats a time with microseconds, as a Lease's `renewTime` requires. */
function microTime(now: number): string {
  return new Date(now).toISOString().replace('Z', '000Z')
}

export function renderLease(node: Node, now: number): Draft<CoordinationLease> {
  const { name, uid } = node.metadata
  return {
    metadata: {
      name,
      namespace: NODE_LEASE_NAMESPACE,
      ownerReferences: [{ apiVersion: apiVersionOf(NODES), kind: 'Node', name, uid }],
    },
    spec: { holderIdentity: name, leaseDurationSeconds: LEASE_SECONDS, renewTime: microTime(now) },
  }
}

export function renewedSpec(
  lease: CoordinationLease,
  { metadata }: Node,
  now: number,
): NonNullable<CoordinationLease['spec']> {
  const { name } = metadata
  return { ...lease.spec, holderIdentity: name, leaseDurationSeconds: LEASE_SECONDS, renewTime: microTime(now) }
}
