/** One Cluster API member, as every step of the backend sees it. */
import type { CapiCluster, ClusterApiKinds } from '../../api/cluster-api.ts'
import type { KubeObject } from '../../api/resource.ts'
import { instanceUidOf } from '../../backend-parts/pods/host-namespace.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { MemberProblem, MemberTarget } from '../backend.ts'
import { refusalCause } from './causes.ts'
import { clusterNameOf, renderCluster } from './render.ts'

export interface CapiMember {
  readonly target: MemberTarget
  readonly client: KubeClient
  readonly kinds: ClusterApiKinds
  /** Epoch milliseconds. */
  readonly now: number
}

export const isOwn = ({ target }: CapiMember, object: KubeObject): boolean => instanceUidOf(object) === target.uid

/** The Cluster and the objects of its providers share one name. */
export const refOfMember = ({ target }: CapiMember) => ({
  namespace: target.namespace,
  name: clusterNameOf(target.name),
})

/** Returns the Cluster of the member's name, whoever owns it. */
export const findCluster = (member: CapiMember): Promise<CapiCluster | undefined> =>
  getIfPresent(member.client, member.kinds.clusters, refOfMember(member))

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
