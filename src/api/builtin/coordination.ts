import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

/** The Kubernetes Lease, which is used for leader election and node heartbeats. It is unrelated to Kobe's ClusterLease. */
export type CoordinationLease = k8s.Lease

export const LEASES = kindsOf('coordination.k8s.io')<CoordinationLease, 'Lease'>('Lease', 'leases')

/** The namespace in which each kubelet renews its node's Lease as a heartbeat. */
export const NODE_LEASE_NAMESPACE = 'kube-node-lease'
