/** Implements the backend `k3s`. Each member is a set of privileged pods on the host cluster, each with its own kubelet and containerd. */

import type { ClusterTemplate } from '../../api/v1alpha1/cluster-pool.ts'
import { gatesFor } from '../../api/v1alpha1/pool-policy.ts'
import type { Backend } from '../backend.ts'
import { createHostBackend, type HostBackendOptions } from '../parts/pods/host-backend.ts'
import { MEMBER_KINDS } from '../parts/pods/kinds.ts'
import type { HostDriver } from '../parts/pods/member.ts'
import { FINGERPRINT_TARGET } from '../parts/render/manifest.ts'
import { databaseName, removeDatabase } from './datastore.ts'
import { provision } from './provision.ts'
import { isEphemeral, usesDatastore } from './render/input.ts'
import { k3sWorkload } from './render/manifests.ts'
import { ignoredSettings, unsupportedSettings } from './unsupported.ts'

/** @internal The parts of the backend that need no host cluster: its input to the spec hash, and its default readiness gates. */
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

const CAPABILITIES = {
  supportsVerifiedDestroy: true,
  gates: gatesFor('containers'),
  runsBootstrapJobs: true,
  // The limit is low because each starting control plane keeps a CPU core busy.
  maxConcurrentCreates: 4,
}

const DRIVER: HostDriver = {
  ...k3sRenderer,
  capabilities: () => CAPABILITIES,
  unsupported: unsupportedSettings,
  ignoredSettings,
  kinds: MEMBER_KINDS,
  apiService: 'server',
  rightsHint: 'that deploy/rbac/members.yaml is applied to it',
  namespaceOf: ({ backend, namespace }) => backend.k3s?.namespace ?? namespace,
  isEphemeral,
  provision,
  async findOutside({ target }) {
    const name = databaseName(target)
    return usesDatastore(target) ? [{ kind: 'Database', name, uid: name }] : []
  },
  async removeOutside(member, objects) {
    if (usesDatastore(member.target)) await removeDatabase(member, objects)
    return []
  },
}

export const createK3sBackend = (options: HostBackendOptions): Backend => createHostBackend(DRIVER, options)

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
