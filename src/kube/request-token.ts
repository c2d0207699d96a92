import { SERVICE_ACCOUNTS } from '../api/builtin/core.ts'
import type { TokenRequest, TokenRequestSpec } from '../api/builtin/generated/types.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { objectPath } from './client/request-path.ts'

/**
 * Requests a new token for a ServiceAccount. Returns an empty string if the response has no token.
 * @throws KubeError if the request fails.
 */
export async function requestToken(client: KubeClient, account: ObjectRef, spec: TokenRequestSpec): Promise<string> {
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec }
  const answer = await client.raw('POST', objectPath(SERVICE_ACCOUNTS, account, 'token'), request)
  return (answer as TokenRequest | undefined)?.status?.token ?? ''
}
