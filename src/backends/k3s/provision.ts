/**
 * Creates the objects of a member that are missing. Those that exist are never rendered again: a newer operator would
 * restart the pods of a leased cluster. A changed rendering reaches a pool as drift instead.
 */
import { BlockList, isIPv4 } from 'node:net'
import { STATEFUL_SETS } from '../../api/builtin/apps.ts'
import { CONFIG_MAPS, SECRETS, SERVICES, type Secret } from '../../api/builtin/core.ts'
import { DISRUPTION_BUDGETS } from '../../api/builtin/policy.ts'
import { VOLUME_CLAIMS } from '../../api/builtin/storage.ts'
import { type KubeObject, ownerReference, type ResourceType } from '../../api/resource.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { CLUSTER_INSTANCES } from '../../api/v1alpha1/resources.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { failed } from '../host/causes.ts'
import { instanceUidOf } from '../host/host-namespace.ts'
import { typeOf } from '../host/kinds.ts'
import { type Manifest, metadataOf, secretOf } from '../render/manifest.ts'
import { newAuthorities, newTokens, secretValue } from './credentials.ts'
import { createDatabase, newEndpoint } from './datastore.ts'
import { findOwn, type K3sMember, MemberProblemError } from './member.ts'
import { type K3sInput, networkOf, usesDatastore } from './render/input.ts'
import { k3sWorkload } from './render/manifests.ts'
import { minAvailableServers } from './render/server.ts'
import { claimNames } from './render/volumes.ts'

export async function provision(member: K3sMember): Promise<void> {
  const unowned: K3sInput = { ...member.target, namespace: member.host.name }
  const anchor = await ensureAnchor(member, unowned)
  const input = { ...unowned, owner: ownerReference(CONFIG_MAPS, anchor.metadata) }
  await ensureSecret(member, input, 'token', newTokens)
  await ensureSecret(member, input, 'authorities', newAuthorities)
  const datastoreEndpoint = usesDatastore(input) ? await ensureDatastore(member, input) : undefined
  for (const manifest of k3sWorkload({ ...input, datastoreEndpoint })) await applyIfMissing(member, input, manifest)
  await updateBudget(member, input)
}

/**
 * The anchor owns all other objects and is itself owned by the instance, with two exceptions. Owner references cannot
 * cross namespaces. And a foreground deletion, as GitOps tools do it, ignores the finalizer that protects a lease.
 */
async function ensureAnchor(member: K3sMember, input: K3sInput): Promise<KubeObject> {
  const { target, host } = member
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
  return anchor
}

type SecretValues = Record<string, string>

/** Created rather than applied: when two replicas race, both must end up with the values of the first. */
function ensureSecret(
  member: K3sMember,
  input: K3sInput,
  suffix: string,
  values: () => SecretValues | Promise<SecretValues>,
): Promise<Secret> {
  return createOnce(member, SECRETS, `${input.name}-${suffix}`, async () =>
    member.host.client.create(SECRETS, { ...secretOf(input, suffix, await values()), immutable: true }),
  )
}

async function ensureDatastore(member: K3sMember, input: K3sInput): Promise<string> {
  const secret = await ensureSecret(member, input, 'datastore', async () => ({ endpoint: await newEndpoint(member) }))
  const endpoint = secretValue(secret, 'endpoint')
  // The servers are created after the database, so they prove that it is complete.
  if ((await findOwn(member, STATEFUL_SETS, 'server')) === undefined) await createDatabase(member, endpoint)
  return endpoint
}

async function applyIfMissing(member: K3sMember, input: K3sInput, manifest: Manifest): Promise<void> {
  const { host } = member
  const type = typeOf(manifest)
  const { name } = manifest.metadata
  await createOnce(member, type, name, async () => {
    if (type === STATEFUL_SETS) await preflight(member, input)
    return await host.client.patch(type, { namespace: host.name, name }, { type: 'apply', body: manifest })
  })
}

async function createOnce<T extends KubeObject>(
  member: K3sMember,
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

function requireOwn({ target, host }: K3sMember, object: KubeObject | undefined): void {
  if (object === undefined || instanceUidOf(object) === target.uid) return
  const message = `${object.kind} ${host.name}/${object.metadata.name} already exists and does not belong to this member`
  throw new MemberProblemError(failed(Reason.ProvisioningFailed, message))
}

async function preflight(member: K3sMember, input: K3sInput): Promise<void> {
  // A StatefulSet adopts claims by name, and with them the data of a predecessor.
  for (const name of claimNames(input)) requireOwn(member, await member.host.find(VOLUME_CLAIMS, name))
  const hostAddress = (await findOwn(member, SERVICES, 'server'))?.spec?.clusterIP
  for (const [field, cidr] of Object.entries(networkOf(input))) {
    if (hostAddress === undefined || !contains(cidr, hostAddress)) continue
    const message = `${cidr} overlaps the Service range of the host, which has ${hostAddress}. Change spec.backend.k3s.${field}`
    throw new MemberProblemError(failed(Reason.ProvisioningFailed, message))
  }
}

function contains(cidr: string, address: string): boolean {
  const [network = '', prefix] = cidr.split('/')
  const range = new BlockList()
  if (isIPv4(network)) range.addSubnet(network, Number(prefix))
  return range.check(address)
}

async function updateBudget(member: K3sMember, input: K3sInput): Promise<void> {
  const budget = await findOwn(member, DISRUPTION_BUDGETS, 'server')
  const minAvailable = minAvailableServers(input)
  if (budget === undefined || budget.spec.minAvailable === minAvailable) return
  const body = { metadata: { uid: budget.metadata.uid }, spec: { minAvailable } }
  await member.host.client.patch(DISRUPTION_BUDGETS, refOf(budget), { type: 'merge', body })
}
