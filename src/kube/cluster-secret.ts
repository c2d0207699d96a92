/**
 * Reads the Secrets that a ManagedCluster refers to, and refuses those that hold Kobe's own credentials. All such reads
 * must go through this file. Its error messages name the Secret, but never its content.
 */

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
  /** Whether a caller of the HTTP API uploaded this Secret when registering the cluster. */
  readonly isUpload: boolean
  /**
   * Returns the value of a key, or `fallback` if the key is missing or empty.
   * @throws UnusableSecret if there is neither a value nor a fallback, or if the Secret holds Kobe's own credentials
   * and the key is not `ca.crt`.
   */
  text(key: string, fallback?: string): string
}

/**
 * The only key that may be read from a Secret with Kobe's own credentials. A CA certificate is public, even if it is
 * stored beside a private key.
 */
const PUBLIC_KEY = 'ca.crt'

/**
 * Reads a Secret that a ManagedCluster refers to. All keys are read at once, so that a credential rotation never mixes
 * old and new values.
 * @throws KubeError if the Secret or the AccessPolicies cannot be read.
 */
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

/**
 * Lists the AccessPolicies from the API server instead of the cache, which may not yet have a new policy whose Secret
 * must be protected.
 */
async function listPolicies(client: KubeClient, namespace: string): Promise<readonly AccessPolicy[]> {
  // `NotFound` means that the AccessPolicy CRD is not installed, so there are no policies.
  return (await ignoreNotFound(client.list(ACCESS_POLICIES, { namespace })))?.items ?? []
}
