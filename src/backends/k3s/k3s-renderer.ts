/** What a k3s pool would run: its part of the spec hash. */
import type { ClusterTemplate } from '../../api/v1alpha1/cluster-pool.ts'
import type { Backend } from '../backend.ts'
import { FINGERPRINT_TARGET } from '../parts/render/manifest.ts'
import { k3sWorkload } from './render/manifests.ts'

export const k3sRenderer: Pick<Backend, 'type' | 'fingerprint' | 'defaultGates'> = {
  type: 'k3s',
  fingerprint: (backend, cluster) => k3sWorkload({ ...FINGERPRINT_TARGET, backend, cluster }),
  // Servers are nodes too.
  defaultGates: (cluster) => [
    { type: 'NodesReady', count: Math.max(cluster.servers, 1) + (cluster.agents ?? 0) },
    ...(hasNodeForDns(cluster) ? [{ type: 'DNSHealthy' } as const] : []),
    { type: 'InClusterToken' },
  ],
}

/** Agents are never tainted, and the CoreDNS of k3s tolerates two taints. */
function hasNodeForDns({ agents = 0, taints = [] }: ClusterTemplate): boolean {
  const isTolerated = ({ key, effect }: (typeof taints)[number]): boolean =>
    effect === 'PreferNoSchedule' ||
    key === 'CriticalAddonsOnly' ||
    (key === 'node-role.kubernetes.io/control-plane' && effect === 'NoSchedule')
  return agents > 0 || taints.every(isTolerated)
}
