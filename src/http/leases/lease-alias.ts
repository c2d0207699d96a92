/** Lets a caller name one of its active leases by its alias in every route under `/v1/leases/{id}`. */
import type { FastifyInstance } from 'fastify'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { isOwn } from '../../core/access/lease-rights.ts'
import { ownerKey } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { isActive } from '../../core/lease/lease-state.ts'
import { DNS_LABEL } from './lease-request.ts'
import type { LeaseServices } from './lease-services.ts'

const GENERATED_ID = /^lease-[0-9a-f]{12}$/

/** Replaces an alias in the path by the ID of its lease, so that the routes and their checks of rights see only IDs. */
export function resolveAliases(app: FastifyInstance, services: LeaseServices): void {
  app.addHook<{ Params: { id: string } }>('preHandler', async (request) => {
    if (!request.routeOptions.url?.startsWith('/v1/leases/:id')) return
    const { id } = request.params
    if (GENERATED_ID.test(id) || !DNS_LABEL.test(id)) return
    const lease = await findByAlias(services, services.sessions.principalOf(request), id)
    if (lease !== undefined) request.params.id = lease.metadata.name
  })
}

async function findByAlias({ store, deps }: LeaseServices, principal: Principal, alias: string) {
  const named = store.peek(alias)
  // A lease that was created with kubectl can have any name, and the caller's own lease of that name goes first.
  if (named !== undefined && isOwn(named, principal)) return named
  const hasAlias = (lease: ClusterLease) => isOwn(lease, principal) && isActive(lease) && lease.spec.alias === alias
  const cached = store.ofRequester(ownerKey(principal)).find(hasAlias)
  if (cached !== undefined) return cached
  // Another replica may have just created the lease, and a script would take "not found" for "already released".
  const options = { namespace: deps.namespace, labelSelector: `${Label.alias}=${alias}` }
  return (await deps.client.list(CLUSTER_LEASES, options)).items.find(hasAlias)
}
