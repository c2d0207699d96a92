/** Defines the context that every step of the `capi` backend gets for a member, and looks up the member's objects. */
import { NAMESPACES, type Namespace } from '../../api/builtin/core.ts'
import type { CapiCluster, ClusterApiKinds } from '../../api/cluster-api.ts'
import { isDeleting, type KubeObject } from '../../api/resource.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { MemberProblem, MemberTarget } from '../backend.ts'
import { instanceUidOf } from '../parts/pods/host-namespace.ts'
import { refusalCause } from './causes.ts'
import { clusterNameOf, hasOwnNamespace, namespaceOf, renderCluster } from './render.ts'

export interface OnHost {
  readonly target: MemberTarget
  readonly client: KubeClient
}

export interface CapiMember extends OnHost {
  readonly kinds: ClusterApiKinds
  /** The current time, in epoch milliseconds. */
  readonly now: number
}

export const hasRun = ({ creationManifest, provisioned }: MemberTarget): boolean =>
  (creationManifest ?? provisioned) !== undefined

export const isOwn = ({ target }: OnHost, object: KubeObject): boolean => instanceUidOf(object) === target.uid

/** Returns the namespace and name of the member's Cluster. Its infrastructure and control plane objects have the same name. */
export const refOfMember = ({ target }: CapiMember) => ({
  namespace: namespaceOf(target),
  name: clusterNameOf(target.name),
})

/** Looks up the member's namespace by name, without checking that it belongs to the member. */
export const findNamespace = ({ client, target }: OnHost): Promise<Namespace | undefined> =>
  getIfPresent(client, NAMESPACES, { name: namespaceOf(target) })

/** Looks up the member's Cluster by name, without checking that it belongs to the member. */
export async function findCluster(member: CapiMember): Promise<CapiCluster | undefined> {
  if (hasOwnNamespace(member.target)) {
    // The namespace is checked first. Without the RoleBinding in it, a request for the Cluster would return Forbidden instead of NotFound.
    const namespace = await findNamespace(member)
    if (namespace === undefined || isDeleting(namespace) || !isOwn(member, namespace)) return undefined
  }
  return await getIfPresent(member.client, member.kinds.clusters, refOfMember(member))
}

/**
 * Returns a problem if Cluster API's manager seems to be down. The Cluster's conditions cannot show that, because they
 * keep their last values. The check is therefore a dry-run create, which calls the manager's webhook.
 */
export async function findManagerOutage({ client, kinds, target }: CapiMember): Promise<MemberProblem | undefined> {
  try {
    await client.create(kinds.clusters, renderCluster(target, kinds.version), { dryRun: true })
    return undefined
  } catch (error) {
    if (!isKubeError(error)) throw error
    // Only a server error indicates an outage. The usual answer of a working manager is AlreadyExists.
    return error.code === 'ServerError' ? refusalCause(error) : undefined
  }
}
