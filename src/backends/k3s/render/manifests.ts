/** Renders the objects of a k3s member, except its anchor ConfigMap and Secrets, in the order in which they are applied. */
import { stringify } from 'yaml'
import { disruptionBudget, type Manifest, metadataOf } from '../../parts/render/manifest.ts'
import { agentPlacement } from '../../parts/render/placement.ts'
import { API_PORT, hasMirrors, hasRegistries, K3S_ROLES, type K3sInput, mirrorsOf, serverFqdn } from './input.ts'
import { networkPolicy } from './network-policy.ts'
import { nodeStatefulSet } from './node.ts'
import { serverDisruptionBudget, serverService, serverStatefulSet } from './server.ts'

const KUBELET_PORT = 10_250

export function k3sWorkload(input: K3sInput): Manifest[] {
  const parts = [
    networkPolicy(input),
    registriesConfigMap(input),
    serverService(input),
    serverDisruptionBudget(input),
    agentDisruptionBudget(input),
    serverStatefulSet(input),
    agentStatefulSet(input),
  ]
  return parts.filter((part) => part !== undefined)
}

/**
 * Returns the ConfigMap with `registries.yaml` for a member with registry mirrors. If the pool sets
 * `backend.k3s.registries`, the file may contain logins and is in a Secret instead.
 */
function registriesConfigMap(input: K3sInput): Manifest | undefined {
  if (!hasMirrors(input) || hasRegistries(input)) return undefined
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: metadataOf(input, 'registries'),
    data: { 'registries.yaml': stringify({ mirrors: mirrorsOf(input) }, { sortMapEntries: true }) },
  }
}

/** Renders the StatefulSet of a k3s member's agents, if it has any. */
function agentStatefulSet(input: K3sInput): Manifest | undefined {
  const { agents: replicas = 0 } = input.cluster
  if (replicas === 0) return undefined
  return nodeStatefulSet(input, K3S_ROLES.agent, {
    args: [`--server=https://${serverFqdn(input)}:${API_PORT}`],
    // An open kubelet port shows that the agent has joined, because the kubelet starts only after that.
    container: { startupProbe: { tcpSocket: { port: KUBELET_PORT }, periodSeconds: 1, failureThreshold: 600 } },
    pod: agentPlacement(input),
    set: { replicas, podManagementPolicy: 'Parallel' },
  })
}

/**
 * Returns the PodDisruptionBudget that forbids evicting the agents of a leased member. An evicted agent takes the guest
 * cluster's pods and their local data with it, even with persistence. Only a leased member has this budget, so it is
 * not part of the spec hash.
 */
function agentDisruptionBudget(input: K3sInput): Manifest | undefined {
  const { agents = 0 } = input.cluster
  return input.leased && agents > 0 ? disruptionBudget(input, K3S_ROLES.agent, agents) : undefined
}
