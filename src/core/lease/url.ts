/** Builds the host name and URL under which the host cluster's ingress controller serves a vkobe member. */
import type { GuestIngress } from '../../api/v1alpha1/backend-vkobe.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { hashedName } from '../sync/names.ts'

/**
 * How many characters of the member's name appear in its host name. This leaves room in the DNS label for prefixes that
 * the member's own Ingresses add.
 */
const READABLE_LENGTH = 20

/**
 * Returns the member's host name. It adds a single DNS label to the domain, so that one wildcard certificate covers all
 * members. The label ends with a hash of the member's UID, so a later member of the same name gets another host name.
 */
export const memberHost = ({ name, uid = '' }: { name: string; uid?: string }, { domain }: GuestIngress): string =>
  `${hashedName(name.slice(0, READABLE_LENGTH), uid)}.${domain}`

/**
 * Returns the ingress URL of a vkobe member, or undefined if it has none. The URL follows the settings that the member
 * was created with, not the pool's current spec.
 */
export function memberUrl({ metadata, status }: ClusterInstance): string | undefined {
  const backend = status?.createdWith?.backend
  const ingress = backend?.type === 'vkobe' ? backend.vkobe?.ingress : undefined
  return ingress && `${ingress.scheme}://${memberHost(metadata, ingress)}${ingress.port ? `:${ingress.port}` : ''}`
}
