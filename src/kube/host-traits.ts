/**
 * Detects host clusters on which members need different settings, such as OpenShift. It checks which kinds the host
 * serves, because every user may read the discovery API.
 */
import { CILIUM_POLICIES } from '../api/builtin/networking.ts'
import { apiVersionOf } from '../api/resource.ts'
import type { KubeClient } from './client/client.ts'
import { discoverKind } from './discovery.ts'

const TRAITS = {
  cilium: [apiVersionOf(CILIUM_POLICIES), CILIUM_POLICIES.kind],
  openShift: ['security.openshift.io/v1', 'SecurityContextConstraints'],
  amazonVpcCni: ['networking.k8s.aws/v1alpha1', 'PolicyEndpoint'],
} as const

export async function hostHas(client: KubeClient, trait: keyof typeof TRAITS): Promise<boolean> {
  const [apiVersion, kind] = TRAITS[trait]
  return (await discoverKind(client, apiVersion, kind)) !== undefined
}
