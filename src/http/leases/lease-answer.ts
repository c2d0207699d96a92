/** Builds the lease response, including the kubeconfig once it is bound. */
import type { FastifyRequest } from 'fastify'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { usableUntil } from '../../core/lease/lease-state.ts'
import { renderLeaseKubeconfig } from './lease-kubeconfig.ts'
import type { LeaseDetail } from './lease-schema.ts'
import type { LeaseServices } from './lease-services.ts'
import { leaseDetail } from './lease-view.ts'
import { waitingView } from './waiting-view.ts'

/** Throws `KubeError` when the token cannot be made. */
export async function leaseAnswer(
  services: LeaseServices,
  lease: ClusterLease,
  request: FastifyRequest,
): Promise<LeaseDetail> {
  const detail = leaseDetail(lease, waitingView(services, lease))
  const { deps, tokens, access } = services
  if (usableUntil(lease, deps.clock.now()) === undefined) return detail
  const bound = await access.resolve(lease)
  if (!bound.ok) return { ...detail, message: `binding unavailable: ${bound.code}` }
  const kubeconfig = renderLeaseKubeconfig({
    leaseName: detail.id,
    clusterName: bound.instance.metadata.name ?? detail.id,
    // The port of the plain listener serves no leased clusters.
    ...deps.endpoint(request.protocol === 'https' ? request.host : undefined),
    token: await tokens.ensure(lease),
  })
  return { ...detail, kubeconfig }
}
