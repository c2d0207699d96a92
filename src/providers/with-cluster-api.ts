import { isKubeError, type KubeError } from '../kube/errors.ts'
import { type ClusterApi, type ClusterTarget, ProviderError } from './provider.ts'

/** The error of a call that was not made, because the cluster's caches are not in sync. The cluster's status says why. */
export class NoClusterApi extends ProviderError {
  constructor(cluster: string) {
    super('Transient', `the API of cluster ${cluster} cannot be reached`)
  }
}

/**
 * Runs `call` against the managed cluster's own API server.
 * @throws ProviderError for every failure of that API
 */
export async function withClusterApi<T>(
  { api, name }: ClusterTarget,
  call: (api: ClusterApi) => Promise<T>,
): Promise<T> {
  if (api === undefined) throw new NoClusterApi(name)
  try {
    return await call(api)
  } catch (cause) {
    throw isKubeError(cause) ? asProviderError(cause) : cause
  }
}

export function asProviderError(cause: KubeError): ProviderError {
  const { message, details } = cause
  if (cause.code === 'TooManyRequests')
    return new ProviderError('Throttled', message, { cause, retryAfterMs: (details.retryAfterSeconds ?? 1) * 1000 })
  // NotFound counts as a refusal, because it means that a Kubernetes object such as a namespace is missing, not a machine.
  const isRefusal = isKubeError(cause, 'Forbidden', 'Invalid', 'BadRequest', 'NotFound')
  return new ProviderError(isRefusal ? 'Refused' : 'Transient', message, { cause })
}
