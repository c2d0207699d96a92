/**
 * Reads the retry and release requests for a quarantined member. The requests are annotations, so they can be made with
 * kubectl as well as through the HTTP API.
 */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'

export const MAX_RELEASE_REASON = 1024

export interface QuarantineRequests {
  /** A request to retry the cleanup. The value is arbitrary, but must differ for each request. */
  readonly retry: string | undefined
  /** A request to give up verifying the cleanup. The value is the user's reason. */
  readonly release: string | undefined
}

export const requestsOf = ({ metadata: { annotations } }: ClusterInstance): QuarantineRequests => ({
  retry: annotations?.[Annotation.quarantineRetry] || undefined,
  release: annotations?.[Annotation.quarantineRelease]?.trim().slice(0, MAX_RELEASE_REASON) || undefined,
})

export function isRetryPending(instance: ClusterInstance): boolean {
  const { retry } = requestsOf(instance)
  return retry !== undefined && retry !== instance.status?.quarantine?.lastRetry
}
