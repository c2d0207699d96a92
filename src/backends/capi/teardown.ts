/**
 * Deletes the objects of a `capi` member.
 * IMPORTANT: while the member has its Cluster, Kobe deletes nothing else, because Cluster API removes workers, control
 * plane and infrastructure in that order. Afterwards Kobe deletes the provider objects that Cluster API never adopted,
 * and then the Secrets.
 */
import { SECRETS } from '../../api/builtin/core.ts'
import { type CapiCluster, CLUSTER_NAME_LABEL } from '../../api/cluster-api.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { deleteExact } from '../../kube/delete-exact.ts'
import { discoverKind } from '../../kube/discovery.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { describeDeletion, isSlow, LEFT_ALONE } from './causes.ts'
import { type CapiMember, findCluster, findManagerOutage, isOwn, refOfMember } from './member.ts'
import { hasOwnNamespace, namespaceOf, renderProviderObjects } from './render.ts'

/** Deletes the member's next objects, and returns descriptions of what remains. */
export async function teardown(member: CapiMember): Promise<string[]> {
  const cluster = await findCluster(member)
  if (cluster !== undefined && isOwn(member, cluster)) return [await deleteCluster(member, cluster)]
  // A Cluster that has lost the member's label is left running, so the provider objects that it has adopted must not be deleted.
  const isAdopted = ({ object }: Found): boolean =>
    object.metadata.ownerReferences?.some(({ uid }) => uid === cluster?.metadata.uid) === true
  const objects = (await providerObjects(member)).filter((found) => !isAdopted(found))
  if (objects.length === 0 && hasOwnNamespace(member.target)) return await otherClusters(member)
  // The Secrets are deleted last, because providers may need them to clean up. They are kept while a Cluster that is
  // not this member's has the same name, because they belong to that Cluster.
  const due = objects.length > 0 || cluster !== undefined ? objects : await secrets(member)
  return await deleteAll(member, due)
}

async function deleteAll({ client }: CapiMember, due: readonly Found[]): Promise<string[]> {
  const remaining: string[] = []
  for (const { type, object } of due) {
    const { name, uid, deletionTimestamp, finalizers = [] } = object.metadata
    if (deletionTimestamp === undefined) await deleteExact(client, type, refOf(object), uid)
    remaining.push(
      `${type.kind} ${name}${finalizers.length > 0 ? ` (held by finalizer ${finalizers.join(', ')})` : ''}`,
    )
  }
  return remaining
}

/** Describes the other Clusters in the member's namespace. They block the deletion of the namespace, because it would delete them too. */
async function otherClusters({ client, kinds, target }: CapiMember): Promise<string[]> {
  const namespace = namespaceOf(target)
  const { items } = await client.list(kinds.clusters, { namespace })
  return items.map(
    ({ metadata }) => `Namespace ${namespace} (its Cluster ${metadata.name} is not this member's. ${LEFT_ALONE})`,
  )
}

async function deleteCluster(member: CapiMember, cluster: CapiCluster): Promise<string> {
  const { name, uid, deletionTimestamp } = cluster.metadata
  if (deletionTimestamp === undefined) await deleteExact(member.client, member.kinds.clusters, refOf(cluster), uid)
  const outage = isSlow(deletionTimestamp, member.now) ? await findManagerOutage(member) : undefined
  return outage ? `Cluster ${name} (${outage.message})` : describeDeletion(cluster)
}

interface Found {
  readonly type: ResourceType
  readonly object: KubeObject
}

async function providerObjects(member: CapiMember): Promise<Found[]> {
  const found: Found[] = []
  for (const { apiVersion, kind } of renderProviderObjects(member.target)) {
    const type = await discoverKind(member.client, apiVersion, kind)
    const object = type && (await getIfPresent(member.client, type, refOfMember(member)))
    if (type !== undefined && object !== undefined && isOwn(member, object)) found.push({ type, object })
  }
  return found
}

async function secrets(member: CapiMember): Promise<Found[]> {
  const { namespace, name } = refOfMember(member)
  const { items } = await member.client.list(SECRETS, { namespace, labelSelector: `${CLUSTER_NAME_LABEL}=${name}` })
  return items.map((object) => ({ type: SECRETS, object }))
}
