/** The requests that can be made for a quarantined member. They are annotations, so kubectl and the HTTP API work alike. */
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'

export const MAX_RELEASE_REASON = 1024

export interface QuarantineRequests {
  /** An arbitrary value that differs for each request. */
  readonly retry: string | undefined
  /** The reason for giving up. */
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
