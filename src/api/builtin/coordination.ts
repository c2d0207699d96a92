import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

/** Used for leader election and node heartbeats. It is unrelated to a ClusterLease. */
export type CoordinationLease = k8s.Lease

export const LEASES = kindsOf('coordination.k8s.io')<CoordinationLease, 'Lease'>('Lease', 'leases')

/** Where kubelets renew one Lease for each node. */
export const NODE_LEASE_NAMESPACE = 'kube-node-lease'
