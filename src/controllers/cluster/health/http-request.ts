/** Sends the request of an `http` or `prometheus` health check, with the check's credentials. */
import type { HttpAccess } from '../../../api/v1alpha1/health-check.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { environmentProxy, type OutsideResponse, RequestError, request, shownUrl } from '../../../net/request.ts'
import type { Attempt } from './check.ts'

const MAX_BYTES = 1024 * 1024

export class NoAnswer extends Error {
  override readonly name = 'NoAnswer'
}

/**
 * Sends a GET request with the bearer token and CA certificate from the Secrets that `access` names.
 * @throws NoAnswer if the server does not answer or its answer is too large, KubeError or UnusableSecret if a Secret
 * cannot be read, and ProxyError if the proxy settings are unusable
 */
export async function ask(
  url: string,
  access: HttpAccess,
  from: ManagedCluster,
  attempt: Attempt,
): Promise<OutsideResponse> {
  const read = async (ref: HttpAccess['caSecretRef']): Promise<string | undefined> =>
    ref && (await attempt.secret(from.metadata, ref))
  const [token, ca] = await Promise.all([read(access.bearerTokenSecretRef), read(access.caSecretRef)])
  const headers = token === undefined ? {} : { authorization: `Bearer ${token.trim()}` }
  const proxy = environmentProxy(new URL(url))
  try {
    return await request(url, { headers, ca, proxy, signal: attempt.signal, maxResponseBytes: MAX_BYTES })
  } catch (cause) {
    if (!(cause instanceof RequestError)) throw cause
    const why = cause.tooLarge ? `more than ${MAX_BYTES} bytes` : cause.message
    throw new NoAnswer(`${shownUrl(url)} does not answer: ${why}`, { cause })
  }
}
