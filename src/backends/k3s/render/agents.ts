/** Renders the StatefulSet and the PodDisruptionBudget of a k3s member's agents, if it has any. */
import { disruptionBudget, type Manifest } from '../../parts/render/manifest.ts'
import { agentPlacement } from '../../parts/render/placement.ts'
import { API_PORT, K3S_ROLES, type K3sInput, serverFqdn } from './input.ts'
import { nodeStatefulSet } from './node.ts'

const KUBELET_PORT = 10_250

export function agentStatefulSet(input: K3sInput): Manifest | undefined {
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
export function agentDisruptionBudget(input: K3sInput): Manifest | undefined {
  const { agents = 0 } = input.cluster
  return input.leased && agents > 0 ? disruptionBudget(input, K3S_ROLES.agent, agents) : undefined
}
