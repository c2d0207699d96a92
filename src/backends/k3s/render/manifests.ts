/** Renders the objects of a k3s member, except its anchor ConfigMap and Secrets, in the order in which they are applied. */
import { stringify } from 'yaml'
import { type Manifest, metadataOf } from '../../parts/render/manifest.ts'
import { agentDisruptionBudget, agentStatefulSet } from './agents.ts'
import { hasMirrors, hasRegistries, type K3sInput, mirrorsOf } from './input.ts'
import { networkPolicy } from './network-policy.ts'
import { serverDisruptionBudget, serverService, serverStatefulSet } from './server.ts'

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
