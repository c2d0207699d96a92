import { SERVICE_ACCOUNTS } from '../api/builtin/core.ts'
import type { TokenRequest, TokenRequestSpec } from '../api/builtin/generated/types.ts'
import type { KubeClient, ObjectRef } from './client/client.ts'
import { objectPath } from './client/request-path.ts'

/** Resolves with a new token of a ServiceAccount; it is empty if the server made none. @throws KubeError */
export async function requestToken(client: KubeClient, account: ObjectRef, spec: TokenRequestSpec): Promise<string> {
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec }
  const answer = await client.raw('POST', objectPath(SERVICE_ACCOUNTS, account, 'token'), request)
  return (answer as TokenRequest | undefined)?.status?.token ?? ''
}
