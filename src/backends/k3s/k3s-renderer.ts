/** Provides the parts of the k3s backend that need no host cluster: its input to the spec hash, and its default readiness gates. */
import type { ClusterTemplate } from '../../api/v1alpha1/cluster-pool.ts'
import type { Backend } from '../backend.ts'
import { FINGERPRINT_TARGET } from '../parts/render/manifest.ts'
import { k3sWorkload } from './render/manifests.ts'

export const k3sRenderer: Pick<Backend, 'type' | 'fingerprint' | 'defaultGates'> = {
  type: 'k3s',
  fingerprint: (backend, cluster) => k3sWorkload({ ...FINGERPRINT_TARGET, backend, cluster }),
  // The NodesReady gate counts servers as well as agents, because k3s servers are nodes too.
  defaultGates: (cluster) => [
    { type: 'NodesReady', count: Math.max(cluster.servers, 1) + (cluster.agents ?? 0) },
    ...(hasNodeForDns(cluster) ? [{ type: 'DNSHealthy' } as const] : []),
    { type: 'InClusterToken' },
  ],
}

/**
 * Reports whether CoreDNS can be scheduled on some node. Agents are never tainted. On servers, the CoreDNS of k3s
 * tolerates only the CriticalAddonsOnly and control-plane taints.
 */
function hasNodeForDns({ agents = 0, taints = [] }: ClusterTemplate): boolean {
  const isTolerated = ({ key, effect }: (typeof taints)[number]): boolean =>
    effect === 'PreferNoSchedule' ||
    key === 'CriticalAddonsOnly' ||
    (key === 'node-role.kubernetes.io/control-plane' && effect === 'NoSchedule')
  return agents > 0 || taints.every(isTolerated)
}
