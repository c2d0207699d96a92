/**
 * Syncs a guest's Service with its copy in the host cluster. The first case that applies decides:
 * - If the guest's Service is gone or needs no cluster IP, the host copy is deleted, unless the Service may still be in
 *   admission.
 * - If there is no host copy, it is created with the guest's cluster IP.
 * - If the selector was added or removed, the host copy is deleted, so that the host drops its old endpoints.
 * - If the cluster IPs differ, the guest's Service gets the host copy's IP.
 * - Otherwise the spec is copied to the host, and the load balancer status to the guest.
 */

import { SERVICES, type Service } from '../../../api/builtin/core.ts'
import { isDeleting } from '../../../api/resource.ts'
import type { Note } from '../../../api/write.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import { guestOf } from '../names.ts'
import { type Action, NOTHING, type Pair, type Plan, removeFromHost, warning } from '../plan.ts'
import { planAddress, unparked } from './address.ts'
import { isBuiltIn } from './built-in.ts'
import { ensure } from './ensure.ts'
import {
  hasSelector,
  hostCopyMetadata,
  hostCopyNotes,
  hostCopySpec,
  needsAddress,
  newHostCopy,
  type ServiceContext,
} from './host-copy.ts'

/** How long a host copy that the admission webhook created is kept without its guest Service. It exceeds the timeout of an API write. */
const ADMISSION_MS = 120_000
const HOST = { side: 'host', type: SERVICES } as const

/** Reports whether the admission webhook created this host copy for a Service that was not stored yet, and so had no UID. */
export const isInAdmission = (hostCopy: Service): boolean => guestOf(hostCopy)?.uid === ''

export function planService(
  { guest: stored, host: hostCopy }: Pair<Service>,
  context: ServiceContext,
  now: number,
): Plan {
  if (hostCopy !== undefined && (guestOf(hostCopy) === undefined || isDeleting(hostCopy))) return NOTHING
  const guest = stored && unparked(stored)
  if (stored === undefined || guest === undefined || !needsHostCopy(guest)) return planOrphan(hostCopy, now)
  if (hostCopy === undefined) return { actions: [{ ...HOST, kind: 'Create', object: newHostCopy(guest, context) }] }
  return planBoth(stored, hostCopy, context)
}

const needsHostCopy = ({ metadata, spec }: Service): boolean => needsAddress(spec) && !isBuiltIn(metadata)

function planBoth(stored: Service, hostCopy: Service, context: ServiceContext): Plan {
  const guest = unparked(stored)
  if (hasSelector(guest.spec) !== hasSelector(hostCopy.spec)) return { actions: removeFromHost(SERVICES, hostCopy) }
  const moves = planAddress(stored, hostCopy.spec ?? {})
  if (moves.length > 0) return { actions: moves, notes: guest === stored ? [moved(guest, hostCopy)] : [] }
  const { metadata, stale } = hostCopyMetadata(guest, context)
  const wanted = { metadata, spec: { ...hostCopy.spec, ...hostCopySpec(guest, context) } }
  return {
    actions: [...ensure(HOST, wanted, hostCopy, stale), ...planStatus(guest, hostCopy)],
    notes: hostCopyNotes(guest.spec ?? {}, context),
  }
}

function planOrphan(hostCopy: Service | undefined, now: number): Plan {
  if (hostCopy === undefined) return NOTHING
  const left = isInAdmission(hostCopy) ? Date.parse(hostCopy.metadata.creationTimestamp ?? '') + ADMISSION_MS - now : 0
  return left > 0 ? { actions: [], requeueAfterMs: left } : { actions: removeFromHost(SERVICES, hostCopy) }
}

const moved = (guest: Service, hostCopy: Service): Note =>
  warning(
    'ClusterIPChanged',
    `The host cannot route ${guest.spec?.clusterIP} to this Service, so its cluster IP changes to ${hostCopy.spec?.clusterIP}. Restart the pods that have remembered the old one.`,
  )

/**
 * Copies the load balancer address to a guest's Service of type LoadBalancer. If the host copy is not a load balancer,
 * its cluster IP is reported instead, because `helm install --wait` waits for an address.
 */
function planStatus(guest: Service, hostCopy: Service): Action[] {
  if (guest.spec?.type !== 'LoadBalancer') return []
  const { type, clusterIP = '' } = hostCopy.spec ?? {}
  const ingress = type === 'LoadBalancer' ? (hostCopy.status?.loadBalancer?.ingress ?? []) : [{ ip: clusterIP }]
  const addresses = (list: typeof ingress = []): string => canonicalJson(list.map(({ ip, hostname }) => [ip, hostname]))
  if (addresses(ingress) === addresses(guest.status?.loadBalancer?.ingress)) return []
  const status = { ...guest.status, loadBalancer: { ingress } }
  return [{ kind: 'PatchStatus', side: 'guest', type: SERVICES, object: guest, status }]
}
