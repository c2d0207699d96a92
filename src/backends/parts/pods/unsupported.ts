/** Finds the settings that the schema accepts but that no backend with members in pods of the host supports. */
import type { MemberTarget, UnsupportedSetting } from '../../backend.ts'
import { isPublic } from '../render/network-rules.ts'

/**
 * The maximum length of a member's name. A StatefulSet's pods have a label with the value `<name>-server-<10
 * characters>`, and a label value may have at most 63 characters.
 */
const MAX_NAME_LENGTH = 45
const SERVICE_TYPES = ['ClusterIP', 'NodePort', 'LoadBalancer']

export function unsupportedForPods({
  name,
  cluster: { expose },
}: Pick<MemberTarget, 'name' | 'cluster'>): UnsupportedSetting[] {
  const settings: UnsupportedSetting[] = []
  if (name.length > MAX_NAME_LENGTH) {
    settings.push({
      path: 'metadata.name',
      what: `a name this long; it must be ${name.length - MAX_NAME_LENGTH} shorter`,
    })
  }
  if (expose !== undefined && !SERVICE_TYPES.includes(expose.exposeType)) {
    const what = `exposure by ${expose.exposeType}, only by ${SERVICE_TYPES.join(', ')}`
    settings.push({ path: 'spec.cluster.expose.exposeType', what })
  }
  return settings
}

export const ignoredForPods = ({ cluster }: Pick<MemberTarget, 'cluster'>): string[] =>
  cluster.expose?.ingressClassName ? ['spec.cluster.expose.ingressClassName has no effect: no Ingress is made'] : []

/**
 * Returns a warning if the host's pods have addresses that count as public, so that the member's NetworkPolicy does not
 * block them. `addresses` are those of any one pod of the host.
 */
export function reachablePods({ backend }: Pick<MemberTarget, 'backend'>, addresses: readonly string[]): string[] {
  const { networkPolicy = true, blockEgress } = (backend.type === 'k3s' ? backend.k3s : backend.vkobe) ?? {}
  const address = networkPolicy ? addresses.find((one) => isPublic(one, blockEgress)) : undefined
  if (address === undefined) return []
  const path = `spec.backend.${backend.type}`
  return [
    `${path}.networkPolicy has no effect for the host's pods, whose addresses, such as ${address}, count as public: list their range in ${path}.blockEgress`,
  ]
}
