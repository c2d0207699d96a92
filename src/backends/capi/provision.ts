/**
 * Creates the objects of a member, with the Cluster last.
 * IMPORTANT: all objects are checked before any is created. Cluster API accepts a Cluster that refers to an unknown
 * kind, and can then neither delete it nor list any Cluster in an older API version.
 */
import { CUSTOM_RESOURCE_DEFINITIONS } from '../../api/builtin/extensions.ts'
import { CLUSTER_API_GROUP } from '../../api/cluster-api.ts'
import type { DraftObject, KubeObject, ResourceType } from '../../api/resource.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { discoverKind } from '../../kube/discovery.ts'
import { isKubeError } from '../../kube/errors.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import type { MemberProblem } from '../backend.ts'
import { failed, held } from '../parts/pods/causes.ts'
import type { Manifest } from '../parts/render/manifest.ts'
import { LEFT_ALONE } from './causes.ts'
import { type CapiMember, isOwn, refOfMember } from './member.ts'
import { renderCluster, renderProviderObjects } from './render.ts'

interface Creation {
  readonly type: ResourceType
  readonly object: DraftObject
}

export async function provision(member: CapiMember): Promise<MemberProblem> {
  const { target, kinds } = member
  const creations: Creation[] = []
  for (const object of renderProviderObjects(target)) {
    const type = await resolveKind(member, object)
    if ('state' in type) return type
    creations.push({ type, object })
  }
  creations.push({ type: kinds.clusters, object: renderCluster(target, kinds.version) })
  const missing = await findMissingClass(member)
  if (missing !== undefined) return missing
  for (const dryRun of [true, false]) {
    for (const creation of creations) {
      const problem = await create(member, creation, dryRun)
      if (problem !== undefined) return problem
    }
  }
  return { state: 'Provisioning', message: `created Cluster ${refOfMember(member).name}` }
}

export const nameTaken = ({ kind, metadata }: KubeObject): MemberProblem =>
  failed(
    Reason.ProvisioningFailed,
    `${kind} ${metadata.name} already exists and does not belong to this member. ${LEFT_ALONE}`,
  )

async function resolveKind(
  { client, target }: CapiMember,
  { apiVersion, kind }: Manifest,
): Promise<ResourceType | MemberProblem> {
  const missing = (why: string) => held(Reason.ClassOrKindMissing, `${why}, or change spec.backend.capi`)
  const type = await discoverKind(client, apiVersion, kind)
  if (type === undefined) return missing(`the host has no kind ${kind} in ${apiVersion}. Install its provider`)
  const { infrastructureKind, infrastructurePlural = type.plural } = target.backend.capi ?? {}
  if (kind === infrastructureKind && infrastructurePlural !== type.plural) {
    return missing(`the plural of ${kind} is ${type.plural}, not ${infrastructurePlural}. Remove infrastructurePlural`)
  }
  // Cluster API finds a kind's API version through a `cluster.x-k8s.io/<version>` label on its CRD, and cannot use a
  // kind that lacks the label.
  const { metadata } = await client.get(CUSTOM_RESOURCE_DEFINITIONS, { name: `${type.plural}.${type.group}` })
  if (Object.keys(metadata.labels ?? {}).some((label) => label.startsWith(`${CLUSTER_API_GROUP}/v1`))) return type
  return missing(
    `CRD ${metadata.name} has no label ${CLUSTER_API_GROUP}/<version>. Install its provider with clusterctl`,
  )
}

async function findMissingClass({ client, kinds, target }: CapiMember): Promise<MemberProblem | undefined> {
  const topology = target.backend.capi?.topology
  if (topology === undefined) return undefined
  const { class: name, classNamespace: namespace = target.namespace } = topology
  if ((await getIfPresent(client, kinds.clusterClasses, { namespace, name })) !== undefined) return undefined
  const message = `ClusterClass ${namespace}/${name} does not exist. Create it, or change spec.backend.capi.topology`
  return held(Reason.ClassOrKindMissing, message)
}

/**
 * Creates one object of the member. An existing object is never updated: its provider manages it by then, and a pool
 * applies a changed template by replacing members.
 */
async function create(
  member: CapiMember,
  { type, object }: Creation,
  dryRun: boolean,
): Promise<MemberProblem | undefined> {
  const warnings: string[] = []
  try {
    await member.client.create(type, object, { dryRun, onWarning: (warning) => warnings.push(warning) })
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error
    const present = await member.client.get(type, refOfMember(member))
    return isOwn(member, present) ? undefined : nameTaken(present)
  }
  // The API server drops a misspelt field with only a warning, so that warning is reported as a problem. `spec.version`
  // is exempt, because Kobe itself adds it and not every control plane kind has it.
  const dropped = warnings.filter((text) => text.startsWith('unknown field') && !text.endsWith('"spec.version"'))
  if (dropped.length === 0) return undefined
  return held(Reason.HostRefused, `${type.kind} has ${dropped.join(', ')}. Check spec.backend.capi`)
}
