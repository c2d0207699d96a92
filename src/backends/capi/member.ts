/** One Cluster API member, as every step of the backend sees it. */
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
  /** Epoch milliseconds. */
  readonly now: number
}

export const hasRun = ({ creationManifest, provisioned }: MemberTarget): boolean =>
  (creationManifest ?? provisioned) !== undefined

export const isOwn = ({ target }: OnHost, object: KubeObject): boolean => instanceUidOf(object) === target.uid

/** The Cluster and the objects of its providers share one name. */
export const refOfMember = ({ target }: CapiMember) => ({
  namespace: namespaceOf(target),
  name: clusterNameOf(target.name),
})

/** Returns the namespace that has the name of the member's own, whoever owns it. */
export const findNamespace = ({ client, target }: OnHost): Promise<Namespace | undefined> =>
  getIfPresent(client, NAMESPACES, { name: namespaceOf(target) })

/** Returns the Cluster of the member's name, whoever owns it. */
export async function findCluster(member: CapiMember): Promise<CapiCluster | undefined> {
  if (hasOwnNamespace(member.target)) {
    // Without its binding, the operator would be told Forbidden instead of NotFound.
    const namespace = await findNamespace(member)
    if (namespace === undefined || isDeleting(namespace) || !isOwn(member, namespace)) return undefined
  }
  return await getIfPresent(member.client, member.kinds.clusters, refOfMember(member))
}

/** A manager that is down leaves its last conditions in place. A dry run shows it, because that calls the manager's webhook. */
export async function findManagerOutage({ client, kinds, target }: CapiMember): Promise<MemberProblem | undefined> {
  try {
    await client.create(kinds.clusters, renderCluster(target, kinds.version), { dryRun: true })
    return undefined
  } catch (error) {
    if (!isKubeError(error)) throw error
    // Any other answer, usually AlreadyExists, says nothing against the manager.
    return error.code === 'ServerError' ? refusalCause(error) : undefined
  }
}
