import { type KubeObject, kindsOf } from '../resource.ts'

/** `coordination.k8s.io/v1` Lease, used for leader election and node heartbeats. It is unrelated to a ClusterLease. */
export interface CoordinationLease extends KubeObject {
  spec?: {
    holderIdentity?: string | null
    leaseDurationSeconds?: number
    /** RFC 3339 with microseconds. */
    acquireTime?: string | null
    /** RFC 3339 with microseconds. */
    renewTime?: string | null
    leaseTransitions?: number
  }
}

export const LEASES = kindsOf('coordination.k8s.io')<CoordinationLease>('Lease', 'leases')
