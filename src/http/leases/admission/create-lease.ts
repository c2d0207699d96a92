/**
 * Creates the ClusterLease of an admitted request. Requests with the same idempotency key get the same lease name, so
 * the API server's AlreadyExists error prevents a duplicate.
 */
import type { ClusterLease } from '../../../api/v1alpha1/cluster-lease.ts'
import { CLUSTER_LEASES } from '../../../api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { compareReplay } from '../../../core/lease/admission/decide.ts'
import { type NewLease, newLease } from '../../../core/lease/admission/new-lease.ts'
import type { LeaseRequest } from '../../../core/lease/admission/request.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { isKubeError, type KubeError } from '../../../kube/errors.ts'
import { ApiError, toApiError } from '../../errors.ts'
import type { LeaseStore } from '../lease-store.ts'
import { CREATE_TIMEOUT_MS } from './admission-record.ts'

/** The outcome of creating a lease. `certain` is false if the response was lost, in which case the lease may or may not exist. */
type CreateOutcome =
  | { readonly kind: 'there'; readonly lease: ClusterLease; readonly created: boolean; readonly certain: true }
  | { readonly kind: 'failed'; readonly error: ApiError; readonly certain: boolean }

export interface LeaseWriter {
  create(lease: NewLease): Promise<CreateOutcome>
  /** Waits for the lease that a concurrent request with the same idempotency key is creating. Returns undefined after about a second. */
  waitFor(name: string, request: LeaseRequest): Promise<ClusterLease | undefined>
}

interface LeaseWriterDeps {
  readonly client: KubeClient
  readonly store: LeaseStore
  readonly clock: { after(ms: number): Promise<void> }
}

const AWAIT_ATTEMPTS = 20
const AWAIT_PAUSE_MS = 50

export function createLeaseWriter({ client, store, clock }: LeaseWriterDeps): LeaseWriter {
  return {
    async create(lease) {
      const signal = AbortSignal.timeout(CREATE_TIMEOUT_MS)
      try {
        // The cast is safe because the API server applies the defaults and returns a complete ClusterLease.
        const created = await client.create(CLUSTER_LEASES, newLease(lease) as ClusterLease, { signal, slim: true })
        store.wrote(created)
        return { kind: 'there', lease: created, created: true, certain: true }
      } catch (error) {
        if (!isKubeError(error)) return { kind: 'failed', certain: false, error: unavailable(error) }
        if (error.code === 'AlreadyExists') return await existing(store, lease)
        return refused(error)
      }
    },
    async waitFor(name, request) {
      for (let attempt = 0; attempt < AWAIT_ATTEMPTS; attempt += 1) {
        const lease = await store.find(name)
        if (lease !== undefined) return sameRequest(request, lease)
        await clock.after(AWAIT_PAUSE_MS)
      }
      return undefined
    },
  }
}

async function existing(store: LeaseStore, { name, request }: NewLease): Promise<CreateOutcome> {
  const lease = await store.read(name)
  if (lease === undefined || request.idempotency === undefined) {
    // The lease was deleted just after the AlreadyExists error, or a random name collided (1 in 2^48). The client is asked to retry.
    return { kind: 'failed', certain: true, error: new ApiError('admission_busy', { retryAfterSeconds: 1 }) }
  }
  const decision = compareReplay(request, lease)
  if (decision.kind === 'refused') return { kind: 'failed', certain: true, error: toApiError(decision.refusal) }
  return { kind: 'there', lease, created: false, certain: true }
}

function sameRequest(request: LeaseRequest, lease: ClusterLease): ClusterLease {
  const decision = compareReplay(request, lease)
  if (decision.kind === 'refused') throw toApiError(decision.refusal)
  return lease
}

function refused(error: KubeError): CreateOutcome {
  if (error.code === 'Invalid' || error.code === 'BadRequest') {
    const [cause] = error.details.causes ?? []
    const field = cause?.field
    const detail = cause?.message ?? 'The API server refused the lease'
    return {
      kind: 'failed',
      certain: true,
      error: new ApiError('invalid_request', omitUndefined({ detail, cause: error, field: field ? field : undefined })),
    }
  }
  const certain = error.code !== 'Unreachable' && error.code !== 'Timeout' && error.code !== 'ServerError'
  return { kind: 'failed', certain, error: unavailable(error) }
}

function unavailable(cause: unknown): ApiError {
  return new ApiError('kubernetes_unavailable', {
    error: 'Failed to create lease',
    detail: 'The Kubernetes API did not accept the lease; repeat the request with the same idempotency key',
    retryAfterSeconds: 1,
    cause,
  })
}
