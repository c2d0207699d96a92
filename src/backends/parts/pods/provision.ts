/**
 * Creates the objects of a member that are missing. Existing objects are not applied again, because a newer operator
 * would then restart the pods of a leased cluster. A pool applies a changed rendering by replacing its members instead.
 * The network policies, the servers' PodDisruptionBudget and the anchor are updated in place, because that restarts
 * nothing.
 */
import { CONFIG_MAPS, SECRETS, type Secret } from '../../../api/builtin/core.ts'
import { NETWORK_POLICIES } from '../../../api/builtin/networking.ts'
import { DISRUPTION_BUDGETS } from '../../../api/builtin/policy.ts'
import { VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import { type KubeObject, ownerReference, type ResourceType } from '../../../api/resource.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { Reason } from '../../../api/v1alpha1/reasons.ts'
import { CLUSTER_INSTANCES } from '../../../api/v1alpha1/resources.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import { sha256Hex } from '../../../base/sha256.ts'
import { refOf } from '../../../kube/client/request-path.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { type Manifest, metadataOf, type PodInput, type RenderTarget, secretOf } from '../render/manifest.ts'
import { failed } from './causes.ts'
import { instanceUidOf } from './host-namespace.ts'
import { typeOf } from './kinds.ts'
import { findOwn, type HostMember, MemberProblemError } from './member.ts'

/** A member's settings, together with the namespace and the owner reference for its objects. */
export type Anchored = HostMember['target'] & PodInput

/**
 * Creates the anchor, a ConfigMap that owns the objects which Kobe creates for the member in the same namespace. The
 * ClusterInstance owns the anchor, except in two cases:
 * - The anchor is in another namespace, which an owner reference cannot cross.
 * - The member is leased. A foreground deletion, as GitOps tools do it, would delete its objects despite the finalizer
 *   that protects the lease.
 */
export async function ensureAnchor(member: HostMember): Promise<Anchored> {
  const { target, host } = member
  const input = { ...target, namespace: host.name, resolvers: member.resolvers }
  const owned = host.name === target.namespace && !target.leased
  const ownerReferences = owned ? [ownerReference(CLUSTER_INSTANCES, target)] : []
  const metadata = { ...metadataOf(input, 'member'), ownerReferences }
  const anchor = await createOnce(member, CONFIG_MAPS, metadata.name, () =>
    host.client.create(CONFIG_MAPS, { metadata }),
  )
  if (!owned && anchor.metadata.ownerReferences?.length) {
    const body = { metadata: { uid: anchor.metadata.uid, ownerReferences: null } }
    await host.client.patch(CONFIG_MAPS, refOf(anchor), { type: 'merge', body })
  }
  return { ...input, owner: ownerReference(CONFIG_MAPS, anchor.metadata) }
}

type SecretValues = Record<string, string>

/**
 * Returns the Secret `<member>-<suffix>`, and creates it if it is missing. It uses create rather than apply, so that
 * two racing operator replicas both end up with the first one's values.
 */
export function ensureSecret(
  member: HostMember,
  input: RenderTarget,
  suffix: string,
  values: () => SecretValues | Promise<SecretValues>,
): Promise<Secret> {
  return createOnce(member, SECRETS, `${input.name}-${suffix}`, async () =>
    member.host.client.create(SECRETS, { ...secretOf(input, suffix, await values()), immutable: true }),
  )
}

/** Applies a manifest only if its object does not exist yet. In that case `preflight` runs first. */
export function applyIfMissing(
  member: HostMember,
  manifest: Manifest,
  preflight?: () => Promise<void>,
): Promise<KubeObject> {
  const { host } = member
  const type = typeOf(manifest)
  const { name } = manifest.metadata
  return createOnce(member, type, name, async () => {
    await preflight?.()
    return await host.client.patch(type, { namespace: host.name, name }, { type: 'apply', body: manifest })
  })
}

/**
 * Creates or updates the NetworkPolicy of the member's pods (`own`) and its further policies (`others`). An annotation
 * on `own` records a digest of what was applied, so the others need no cache. A refusal throws only if the member has
 * no NetworkPolicy yet. Otherwise it is logged, and the next reconcile tries again.
 */
export async function applyPolicies(
  member: HostMember,
  own: Manifest,
  others: readonly Manifest[] = [],
): Promise<void> {
  const { host, log, target } = member
  const digest = sha256Hex(canonicalJson([own, ...others])).slice(0, 16)
  const found = await host.find(NETWORK_POLICIES, own.metadata.name)
  requireOwn(member, found)
  if (found?.metadata.annotations?.[Annotation.appliedPolicies] === digest) return
  const apply = async (body: Manifest, isRequired = false): Promise<boolean> => {
    try {
      await host.client.patch(typeOf(body), refOf(body), { type: 'apply', body }, { force: true })
      return true
    } catch (err) {
      if (isRequired || !isKubeError(err)) throw err
      log.warn({ err, instance: target.name }, `cannot apply a ${body.kind}; \`kobe doctor\` names missing rights`)
      return false
    }
  }
  const applied = await Promise.all(others.map((policy) => apply(policy)))
  const annotations = applied.every(Boolean) ? { [Annotation.appliedPolicies]: digest } : {}
  const fence = found && { uid: found.metadata.uid }
  await apply({ ...own, metadata: { ...own.metadata, ...fence, annotations } }, found === undefined)
}

async function createOnce<T extends KubeObject>(
  member: HostMember,
  type: ResourceType<T>,
  name: string,
  create: () => Promise<T>,
): Promise<T> {
  const { host } = member
  const object =
    (await host.find(type, name)) ??
    (await create().catch((error: unknown) => {
      if (!isKubeError(error, 'AlreadyExists')) throw error
      return host.client.get(type, { namespace: host.name, name })
    }))
  requireOwn(member, object)
  return object
}

function requireOwn({ target, host }: HostMember, object: KubeObject | undefined): void {
  if (object === undefined || instanceUidOf(object) === target.uid) return
  const message = `${object.kind} ${host.name}/${object.metadata.name} already exists and does not belong to this member`
  throw new MemberProblemError(failed(Reason.ProvisioningFailed, message))
}

/**
 * Throws if one of these volume claims exists and belongs to another member. A StatefulSet adopts claims by name, so
 * the new member would get its predecessor's data.
 */
export async function requireOwnClaims(member: HostMember, names: readonly string[]): Promise<void> {
  for (const name of names) requireOwn(member, await member.host.find(VOLUME_CLAIMS, name))
}

export async function updateBudget(member: HostMember, minAvailable: number): Promise<void> {
  const budget = await findOwn(member, DISRUPTION_BUDGETS, 'server')
  if (budget === undefined || budget.spec.minAvailable === minAvailable) return
  const body = { metadata: { uid: budget.metadata.uid }, spec: { minAvailable } }
  await member.host.client.patch(DISRUPTION_BUDGETS, refOf(budget), { type: 'merge', body })
}
