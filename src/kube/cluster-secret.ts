/** The only way to read a Secret that a ManagedCluster names. Messages name the Secret, never what it holds. */

import { SECRETS } from '../api/builtin/core.ts'
import type { AccessPolicy } from '../api/v1alpha1/access-policy.ts'
import { isUploadOf, reservedFor } from '../api/v1alpha1/reserved-secrets.ts'
import { ACCESS_POLICIES } from '../api/v1alpha1/resources.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { getIfPresent, ignoreNotFound } from './get-if-present.ts'
import { secretText } from './secret-data.ts'

export class UnusableSecret extends Error {
  override readonly name = 'UnusableSecret'
}

export interface ClusterSecret {
  /** It came with the registration, from a caller of the HTTP API. */
  readonly isUpload: boolean
  /** @throws UnusableSecret if the Secret is reserved, or if the key is missing and there is no fallback */
  text(key: string, fallback?: string): string
}

/** A CA certificate is public, also beside a private key. */
const PUBLIC_KEY = 'ca.crt'

/** Reads all keys at once, so that a rotation never mixes old and new values. @throws KubeError */
export async function readClusterSecret(client: KubeClient, cluster: ObjectRef, name: string): Promise<ClusterSecret> {
  const { namespace = '' } = cluster
  const [secret, policies] = await Promise.all([
    getIfPresent(client, SECRETS, { namespace, name }),
    listPolicies(client, namespace),
  ])
  const owner = secret && reservedFor(secret, cluster.name, policies)
  return {
    isUpload: secret !== undefined && isUploadOf(cluster.name, secret),
    text(key, fallback) {
      if (owner !== undefined && key !== PUBLIC_KEY)
        throw new UnusableSecret(`Secret ${name} belongs to ${owner} and is never sent anywhere; use another Secret`)
      const value = secretText(secret, key) ?? fallback
      if (value === undefined) throw new UnusableSecret(`there is no Secret ${namespace}/${name} with the key ${key}`)
      return value
    },
  }
}

/** Reads past the cache, which may not have a new policy yet. */
async function listPolicies(client: KubeClient, namespace: string): Promise<readonly AccessPolicy[]> {
  // Without the CRD there are no policies.
  return (await ignoreNotFound(client.list(ACCESS_POLICIES, { namespace })))?.items ?? []
}
