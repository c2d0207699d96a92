/** Creates the objects of a k3s member that are missing. */
import { STATEFUL_SETS } from '../../api/builtin/apps.ts'
import { SERVICES } from '../../api/builtin/core.ts'
import { NETWORK_POLICIES } from '../../api/builtin/networking.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { inRange } from '../../net/in-range.ts'
import { failed } from '../parts/pods/causes.ts'
import { findOwn, type HostMember, MemberProblemError, secretValue } from '../parts/pods/member.ts'
import {
  applyIfMissing,
  applyPolicies,
  ensureAnchor,
  ensureSecret,
  requireOwnClaims,
  updateBudget,
} from '../parts/pods/provision.ts'
import { claimNames } from '../parts/render/claim.ts'
import { newAuthorities, newTokens } from './credentials.ts'
import { createDatabase, newConnection } from './datastore.ts'
import { registryFiles } from './registries.ts'
import { hasRegistries, type K3sInput, networkOf, usesDatastore } from './render/input.ts'
import { k3sWorkload } from './render/manifests.ts'
import { minAvailableServers } from './render/server.ts'

export async function provision(member: HostMember): Promise<void> {
  const input = await ensureAnchor(member)
  await ensureSecret(member, input, 'token', newTokens)
  await ensureSecret(member, input, 'authorities', newAuthorities)
  if (hasRegistries(input)) await ensureSecret(member, input, 'registries', () => registryFiles(member, input))
  const datastoreEndpoint = usesDatastore(input) ? await ensureDatastore(member, input) : undefined
  for (const manifest of k3sWorkload({ ...input, datastoreEndpoint })) {
    const check = manifest.kind === STATEFUL_SETS.kind ? () => preflight(member, input) : undefined
    if (manifest.kind === NETWORK_POLICIES.kind) await applyPolicies(member, manifest)
    else await applyIfMissing(member, manifest, check)
  }
  await updateBudget(member, minAvailableServers(input))
}

async function ensureDatastore(member: HostMember, input: K3sInput): Promise<string> {
  const secret = await ensureSecret(member, input, 'datastore', () => newConnection(member))
  const endpoint = secretValue(secret, 'endpoint')
  // The server StatefulSet is created after the database, so if it exists, the database is already complete.
  if ((await findOwn(member, STATEFUL_SETS, 'server')) === undefined) await createDatabase(member, endpoint)
  return endpoint
}

async function preflight(member: HostMember, input: K3sInput): Promise<void> {
  await requireOwnClaims(member, claimNames(input))
  const hostAddress = (await findOwn(member, SERVICES, 'server'))?.spec?.clusterIP
  for (const [field, cidr] of Object.entries(networkOf(input))) {
    if (hostAddress === undefined || !inRange(hostAddress, cidr)) continue
    const message = `${cidr} overlaps the Service range of the host, which has ${hostAddress}. Change spec.backend.k3s.${field}`
    throw new MemberProblemError(failed(Reason.ProvisioningFailed, message))
  }
}
