/** Looks up the lease of a request, and turns a right that its caller lacks into an API error. */
import type { LeaseVerb } from '../../api/v1alpha1/access-policy.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { assertNever } from '../../base/assert-never.ts'
import { type LeaseFacts, type LeaseRight, leaseFacts, refusalOf } from '../../core/access/lease-rights.ts'
import type { Principal } from '../../core/access/principal.ts'
import { ApiError } from '../errors.ts'
import { OBJECT_NAME } from '../server/read-object.ts'
import type { LeaseStore } from './lease-store.ts'

/** Completes the sentence "Only the holder of a lease may ...". */
const ACTIONS: Readonly<Record<LeaseRight, string>> = {
  list: 'list it',
  heartbeat: 'send its heartbeats',
  state: 'read it',
  kubeconfig: 'get its kubeconfig',
  diagnostics: 'read its diagnostics',
  extend: 'extend it',
  release: 'release it',
  replaceToken: 'replace its token',
  metadata: 'read its metadata',
  keep: 'keep it for inspection',
  stopWaiting: 'leave it in the queue',
  fork: 'fork it',
  receipt: 'read or acknowledge its receipt',
}

/** Returns the lease with this ID if the caller has the right on it. An ID that is not a valid object name is not looked up. */
export async function leaseFor(
  store: Pick<LeaseStore, 'find'>,
  principal: Principal,
  right: LeaseRight,
  id: string,
): Promise<ClusterLease> {
  return requireRight(principal, right, OBJECT_NAME.test(id) ? await store.find(id) : undefined)
}

/** Returns the lease. @throws ApiError if there is no lease, or the caller lacks the right on it. */
export function requireRight(principal: Principal, right: LeaseRight, lease: ClusterLease | undefined): ClusterLease {
  if (lease === undefined) throw notFound(right, false)
  const error = rightError(principal, right, leaseFacts(lease))
  if (error !== undefined) throw error
  return lease
}

/** Returns the error for a caller who lacks the right, or undefined if the caller has it. */
export function rightError(principal: Principal, right: LeaseRight, lease: LeaseFacts): ApiError | undefined {
  const refusal = refusalOf(principal, right, lease)
  if (refusal === undefined) return undefined
  const holderOnly = `Only the holder of a lease may ${ACTIONS[right]}`
  switch (refusal.kind) {
    case 'hidden':
      return notFound(right, true)
    case 'poolNotCovered':
      return new ApiError('pool_forbidden', {
        error: `Not allowed on leases of pool ${lease.pool}`,
        detail: `The lease belongs to your identity, but the AccessPolicy rule that your credential matches does not cover its pool, so you may not ${ACTIONS[right]}; use a credential that may lease from ${lease.pool}, or ask an administrator`,
        field: 'authorization',
      })
    case 'verbMissing':
      return forbidden(`${holderOnly}, or a caller with the verb \`${refusal.verb}\`. ${lacks(refusal.verb)}`)
    case 'holderOnly':
      return forbidden(`${holderOnly}; ask the holder, whom \`kobe list --all-users\` names`)
    default:
      return assertNever(refusal)
  }
}

/** Throws unless the caller may list other callers' leases. */
export function requireView({ rule }: Principal): void {
  if (!rule.leases?.includes('view') && !rule.teamLeases?.includes('view')) throw forbidden(lacks('view'))
}

const lacks = (verb: LeaseVerb): string =>
  `Your AccessPolicy rule does not list \`${verb}\` under \`leases\`; ask an administrator to add it${verb === 'view' || verb === 'release' ? ', or to add it under `teamLeases` for the leases of your own team' : ''}`

const forbidden = (detail: string): ApiError => new ApiError('leases_forbidden', { detail, field: 'authorization' })

function notFound(right: LeaseRight, hidden: boolean): ApiError {
  const detail = 'You have no such lease; GET /v1/leases lists yours'
  return new ApiError('lease_not_found', { detail, field: right === 'fork' ? 'from' : 'id', hidden })
}
