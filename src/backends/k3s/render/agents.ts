/** The agents of a k3s member, if it has any. */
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
    // The kubelet starts once the agent has joined.
    container: { startupProbe: { tcpSocket: { port: KUBELET_PORT }, periodSeconds: 1, failureThreshold: 600 } },
    pod: agentPlacement(input),
    set: { replicas, podManagementPolicy: 'Parallel' },
  })
}

/**
 * An evicted agent takes the guest's pods and their local data with it, with or without persistence. Only a leased member
 * has this budget, so it is not part of the fingerprint.
 */
export function agentDisruptionBudget(input: K3sInput): Manifest | undefined {
  const { agents = 0 } = input.cluster
  return input.leased && agents > 0 ? disruptionBudget(input, K3S_ROLES.agent, agents) : undefined
}
