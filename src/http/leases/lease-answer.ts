/** Builds the response for a lease, which includes a kubeconfig once the lease is bound, if the caller may have it. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { hasRight, isOwn, leaseFacts } from '../../core/access/lease-rights.ts'
import { ownerOf } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { leaseAuditFields } from '../../core/lease/audit-fields.ts'
import { unstartedAddon, whyOutdated } from '../../core/lease/current-template.ts'
import { isUncollected } from '../../core/lease/idle.ts'
import { isPending, usableUntil } from '../../core/lease/lease-state.ts'
import { auditCall } from '../server/audit-call.ts'
import { renderLeaseKubeconfig } from './lease-kubeconfig.ts'
import type { LeaseDetail } from './lease-schema.ts'
import type { LeaseServices } from './lease-services.ts'
import { leaseDetail } from './lease-view.ts'
import { rightError } from './require-right.ts'
import { waitingViewFor } from './waiting-view.ts'

/**
 * Returns the response for one lease, with which its holder collects the cluster.
 * @throws KubeError if that cannot be recorded, or the lease's token cannot be created.
 */
export async function leaseAnswer(
  services: LeaseServices,
  found: ClusterLease,
  request: FastifyRequest,
  principal: Principal,
): Promise<LeaseDetail> {
  const { deps, tokens, access, writes } = services
  // The write comes before the answer, so that no crash leaves a client with a cluster that counts as uncollected. The
  // wait of a client that has died meanwhile is answered too, but collects nothing.
  const collects = isUncollected(found) && hasRight(principal, 'kubeconfig', found) && !request.socket.destroyed
  const lease = collects ? await writes.collect(found) : found
  const detail = shownTo(principal, lease, leaseDetail(lease, waitingViewFor(services, lease, principal)))
  const withheld = rightError(principal, 'kubeconfig', leaseFacts(lease))
  if (withheld !== undefined) return { ...detail, kubeconfig_withheld: withheld.details.detail ?? withheld.message }
  if (usableUntil(lease, deps.clock.now()) === undefined) return detail
  const bound = await access.resolve(lease)
  if (!bound.ok) return { ...detail, message: `binding unavailable: ${bound.code}` }
  const kubeconfig = renderLeaseKubeconfig({
    leaseName: detail.id,
    clusterName: bound.instance.metadata.name ?? detail.id,
    // The kubeconfig uses the request's own host only if the request came over HTTPS, because the plain HTTP port does
    // not serve `/connect`.
    ...deps.endpoint(request.protocol === 'https' ? request.host : undefined),
    token: await tokens.ensure(lease),
  })
  return { ...detail, ...templateView(services, lease, bound.instance), kubeconfig }
}

/**
 * Counts a request as the presence of the client that waits for a lease, until its response has ended. Somebody who
 * only watches another's lease is not that client.
 */
export function notePresence({ sessions, use }: LeaseServices, reply: FastifyReply, lease: ClusterLease): void {
  const isWaiter = lease.spec.awaited && isPending(lease) && isOwn(lease, sessions.principalOf(reply.request))
  // A response that is closed already would never report its end, and the client would count as present for good.
  if (isWaiter && !reply.raw.destroyed) reply.raw.once('close', use.begin(lease.metadata.name))
}

/** Returns a view of a lease without the fields that the caller may not read. */
export function shownTo<View extends Pick<LeaseDetail, 'metadata' | 'teardown_receipt'>>(
  principal: Principal,
  lease: ClusterLease,
  view: View,
): View {
  const shown = { ...view }
  if (!hasRight(principal, 'metadata', lease)) delete shown.metadata
  if (!hasRight(principal, 'receipt', lease)) delete shown.teardown_receipt
  return shown
}

/** Writes an audit line if an answer gives the caller the kubeconfig of somebody else's lease. */
export function auditInspection(
  services: LeaseServices,
  request: FastifyRequest,
  lease: ClusterLease,
  { kubeconfig }: LeaseDetail,
): void {
  if (kubeconfig === undefined || isOwn(lease, services.sessions.principalOf(request))) return
  auditCall(services, request, 'lease.inspect', {
    ...leaseAuditFields(lease),
    requester: ownerOf(lease),
    what: 'cluster',
  })
}

function templateView(
  { deps: { caches, namespace }, store }: LeaseServices,
  lease: ClusterLease,
  member: ClusterInstance,
): Pick<LeaseDetail, 'spec_hash' | 'pool_spec_hash' | 'outdated' | 'warning'> {
  const pool = caches.pools.get(namespace, lease.spec.poolRef)
  // A forked lease has the content of its source's cluster, whichever member it runs in. So it reports the template of
  // that cluster, as long as the source is still known.
  const source = lease.spec.from && store.peek(lease.spec.from.name)?.status?.clusterName
  const origin = (source ? caches.instances.get(namespace, source) : undefined) ?? member
  const { status } = origin
  return omitUndefined({
    spec_hash: status?.specHash,
    pool_spec_hash: pool?.status?.currentSpecHash,
    warning: pool && unstartedAddon(pool, origin),
    outdated: pool && whyOutdated(pool, status?.specHash),
  })
}
