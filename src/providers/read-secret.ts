/** Reads a provider's credentials, and reports failures as ProviderErrors. */

import type { KubeClient } from '../kube/client/client.ts'
import type { Clock } from '../kube/clock.ts'
import { readClusterSecret, UnusableSecret } from '../kube/cluster-secret.ts'
import { isKubeError } from '../kube/errors.ts'
import { type ClusterTarget, ProviderError } from './provider.ts'

export interface ProviderDeps {
  /** The client of the host cluster, which holds the Secrets. */
  readonly client: KubeClient
  readonly clock: Clock
}

type Cluster = Pick<ClusterTarget, 'namespace' | 'name'>

/**
 * Reads a Secret, and returns a function that gives the value of a key. That function throws if the key is missing and
 * there is no fallback.
 */
export async function readSecretKeys(
  client: KubeClient,
  cluster: Cluster,
  name: string,
): Promise<(key: string, fallback?: string) => string> {
  const secret = await readClusterSecret(client, cluster, name).catch((cause: unknown) => {
    if (!isKubeError(cause)) throw cause
    const message = `Secret ${cluster.namespace}/${name} cannot be read: ${cause.message}`
    throw new ProviderError('Transient', message, { cause })
  })
  return (key, fallback) => {
    try {
      return secret.text(key, fallback)
    } catch (cause) {
      throw cause instanceof UnusableSecret ? new ProviderError('Refused', cause.message, { cause }) : cause
    }
  }
}

/**
 * Returns the value of one key of a Secret.
 * @throws ProviderError if the Secret cannot be read or lacks the key
 */
export const readSecret = async (
  client: KubeClient,
  cluster: Cluster,
  { name, key }: { readonly name: string; readonly key: string },
): Promise<string> => (await readSecretKeys(client, cluster, name))(key)
