/** Creates and deletes the Secret with a lease's token. If it is not deleted, it is garbage-collected with the lease. */
import { hash } from 'node:crypto'
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { Annotation, CONNECT_TOKEN_KEY, connectTokenSecretName } from '../../api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isTokenOf, renderToken, TOKEN_BYTES } from '../../core/lease/token-secret.ts'
import type { ObjectRef } from '../../kube/client/client.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { fencedPatch, fenceOf } from '../../kube/fenced-patch.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { secretText } from '../../kube/secret-data.ts'
import type { ControllerDeps } from '../deps.ts'

export async function createConnectToken(deps: ControllerDeps, lease: ClusterLease): Promise<void> {
  const { client, caches, random } = deps
  try {
    caches.secrets.record(await client.create(SECRETS, renderToken(lease, random.hex(TOKEN_BYTES)), { slim: true }))
  } catch (error) {
    if (!isKubeError(error, 'AlreadyExists')) throw error
    const present = await client.get(SECRETS, tokenRef(lease))
    // An existing token of this lease is kept. The HTTP API may have created it, or an earlier attempt of this controller.
    caches.secrets.record(isTokenOf(present, lease) ? present : await replaceForeign(deps, present, lease))
  }
}

/** Replaces the token of an earlier lease with the same name, whose holder would otherwise gain access to this cluster. */
async function replaceForeign(
  { client, random }: ControllerDeps,
  present: Secret,
  lease: ClusterLease,
): Promise<Secret> {
  const { uid, resourceVersion } = fenceOf(present)
  await client.delete(SECRETS, tokenRef(lease), { uid, resourceVersion })
  return await client.create(SECRETS, renderToken(lease, random.hex(TOKEN_BYTES)))
}

/** Records the token's digest on the lease, before the token is deleted. Returns the lease if it was written. */
export async function keepTokenDigest(deps: ControllerDeps, lease: ClusterLease): Promise<ClusterLease | undefined> {
  const { client, caches } = deps
  const ref = tokenRef(lease)
  const secret = caches.secrets.get(ref.namespace, ref.name) ?? (await getIfPresent(client, SECRETS, ref))
  const token = secret && isTokenOf(secret, lease) ? secretText(secret, CONNECT_TOKEN_KEY) : undefined
  if (token === undefined) return undefined
  const annotations = { ...lease.metadata.annotations, [Annotation.revokedToken]: hash('sha256', token) }
  const patch = fencedPatch(lease, { metadata: { annotations } })
  return patch && (await client.patch(CLUSTER_LEASES, refOf(lease), patch))
}

export async function deleteConnectToken({ client, caches }: ControllerDeps, lease: ClusterLease): Promise<void> {
  const ref = tokenRef(lease)
  const cached = caches.secrets.get(ref.namespace, ref.name)
  try {
    await client.delete(SECRETS, ref)
  } catch (error) {
    if (!isKubeError(error, 'NotFound')) throw error
  }
  if (cached !== undefined) caches.secrets.recordDeletion(cached)
}

function tokenRef({ metadata: { namespace, name } }: ClusterLease): ObjectRef {
  return omitUndefined({ name: connectTokenSecretName(name), namespace })
}
