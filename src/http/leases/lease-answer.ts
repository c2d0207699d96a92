/** Builds the lease response, including the kubeconfig once it is bound. */
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { usableUntil } from '../../core/lease/lease-state.ts'
import { renderLeaseKubeconfig } from './lease-kubeconfig.ts'
import type { LeaseDetail } from './lease-schema.ts'
import type { LeaseServices } from './lease-services.ts'
import { leaseDetail } from './lease-view.ts'
import { waitingView } from './waiting-view.ts'

/** Throws `KubeError` when the token cannot be made. */
export async function leaseAnswer(services: LeaseServices, lease: ClusterLease): Promise<LeaseDetail> {
  const detail = leaseDetail(lease, waitingView(services, lease))
  const { deps, tokens, access } = services
  if (usableUntil(lease, deps.clock.now()) === undefined) return detail
  const bound = await access.resolve(lease)
  if (!bound.ok) return { ...detail, message: `binding unavailable: ${bound.code}` }
  const kubeconfig = renderLeaseKubeconfig({
    leaseName: detail.id,
    clusterName: bound.instance.metadata.name ?? detail.id,
    publicUrl: deps.publicUrl(),
    caPem: deps.caPem,
    token: await tokens.ensure(lease),
  })
  return { ...detail, kubeconfig }
}
