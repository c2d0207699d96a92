/**
 * Warns the guest's users about Ingresses and NetworkPolicies that are not copied to the host. A plain copy there could
 * affect more than this guest.
 */
import { INGRESSES, NETWORK_POLICIES } from '../../../../api/builtin/networking.ts'
import { apiVersionOf, type KubeObject } from '../../../../api/resource.ts'
import type { Frame } from '../frame.ts'

const MESSAGES = [
  [
    INGRESSES,
    'An Ingress is not copied to the host cluster, because the pool has no backend.vkobe.ingress. Only an ingress controller in this cluster can serve it.',
  ],
  [NETWORK_POLICIES, 'A NetworkPolicy has no effect in this cluster. The pool decides what its pods may reach.'],
] as const

export function reportNotCopied({ guest, events, settings }: Frame): void {
  for (const [type, message] of MESSAGES) {
    if (type === INGRESSES && settings.ingress !== undefined) continue
    guest.cache<KubeObject>(type).on(({ type: change, object: { metadata } }) => {
      const about = { apiVersion: apiVersionOf(type), kind: type.kind, metadata }
      if (change === 'ADDED') events.record(about, { type: 'Warning', reason: 'NotCopied', message })
    })
  }
}
