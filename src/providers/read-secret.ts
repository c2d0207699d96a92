/** Reads a provider's credentials. Messages name the Secret, never what it holds. */
import { SECRETS } from '../api/core-resources.ts'
import type { KubeClient } from '../kube/client.ts'
import { isKubeError } from '../kube/errors.ts'
import { getIfPresent } from '../kube/get-if-present.ts'
import { secretText } from '../kube/secret-data.ts'
import { ProviderError } from './provider.ts'

/** One read for all keys, so that a rotation never mixes old and new values. The getter throws for a missing key without a fallback. */
export async function readSecretKeys(
  client: KubeClient,
  namespace: string,
  name: string,
): Promise<(key: string, fallback?: string) => string> {
  const secret = await getIfPresent(client, SECRETS, { namespace, name }).catch((cause: unknown) => {
    if (!isKubeError(cause)) throw cause
    throw new ProviderError('Transient', `Secret ${namespace}/${name} cannot be read: ${cause.message}`, { cause })
  })
  return (key, fallback) => {
    const value = secretText(secret, key) ?? fallback
    if (value === undefined)
      throw new ProviderError('Refused', `there is no Secret ${namespace}/${name} with the key ${key}`)
    return value
  }
}

/** @throws ProviderError */
export const readSecret = async (
  client: KubeClient,
  namespace: string,
  { name, key }: { readonly name: string; readonly key: string },
): Promise<string> => (await readSecretKeys(client, namespace, name))(key)
