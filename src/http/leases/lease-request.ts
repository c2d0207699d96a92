/** Parses and validates the body of `POST /v1/leases`, using only the request and the caller's AccessPolicy. */
import { hash } from 'node:crypto'
import { parseDuration } from '../../api/duration.ts'
import type { ClusterLease } from '../../api/v1alpha1/cluster-lease.ts'
import { sorted } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { ownerKey } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { mayUsePool } from '../../core/access/rule.ts'
import type { LeaseRequest } from '../../core/lease/admission/request.ts'
import { ApiError, invalidRequest } from '../errors.ts'
import type { CreateLeaseBody, ExtendLeaseBody } from './lease-schema.ts'

export const DNS_LABEL = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/
const MAX_KEY_LENGTH = 255
const DURATION_HELP = "Use a format like '30m', '1.5h', '2h30m' or '7d' (at most 365 days)."

/**
 * Validates a request for a lease. It checks the pool's name, the caller's access to the pool, the alias, the TTL and
 * then the rest, and throws an `ApiError` for the first problem.
 */
export function parseLeaseRequest(
  principal: Principal,
  body: CreateLeaseBody,
  keyHeader: string | undefined,
  source?: ClusterLease,
): LeaseRequest {
  const pool = poolOf(body, source)
  if (!mayUsePool(principal.rule, pool)) {
    const error = `Profile '${pool}' not allowed for your identity type`
    const isCovered = mayUsePool({ ...principal.rule, mustName: () => false }, pool)
    const exception = isCovered
      ? ". This pool runs containers on Kobe's machine, so a rule must name it without a wildcard"
      : ''
    throw new ApiError('pool_forbidden', {
      error,
      detail: `Your policy allows: ${principal.rule.pools.join(', ')}${exception}`,
      field: 'profile',
    })
  }
  const alias = aliasOf(body)
  const ttlMs = durationField(body.ttl, 'ttl')
  const idleTimeout = body.idle_timeout ?? undefined
  durationField(idleTimeout, 'idle_timeout')
  return omitUndefined({
    principal,
    pool,
    cleanupMode: body.cleanup_mode ?? 'Standard',
    allowStale: body.allow_stale ?? true,
    ttlMs,
    alias,
    metadata: metadataOf(body),
    idleTimeout,
    diagnostics: body.diagnostics ?? undefined,
    awaited: body.awaited || undefined,
    waitSeconds: body.wait_seconds ?? undefined,
    source,
    idempotency: idempotencyOf(principal, pool, { body, keyHeader }),
  })
}

function aliasOf({ alias }: CreateLeaseBody): string | undefined {
  if (alias === undefined || alias === null || DNS_LABEL.test(alias)) return alias ?? undefined
  throw new ApiError('invalid_alias', {
    detail: `alias '${shorten(alias)}' is not a DNS label: 1 to 63 of a-z, 0-9 and '-'`,
    field: 'alias',
  })
}

/** The maximum size of a lease's `metadata`, in bytes of JSON. Kubernetes puts the same limit on annotations. */
const MAX_METADATA_SIZE = 256 * 1024

function metadataOf({ metadata }: CreateLeaseBody): Record<string, unknown> | undefined {
  if (metadata === undefined || metadata === null) return undefined
  const bytes = Buffer.byteLength(JSON.stringify(metadata))
  if (bytes <= MAX_METADATA_SIZE) return metadata
  const detail = `metadata has ${bytes} bytes as JSON; at most ${MAX_METADATA_SIZE} are kept`
  throw new ApiError('invalid_request', { detail, field: 'metadata' })
}

function poolOf(body: CreateLeaseBody, source: ClusterLease | undefined): string {
  if (body.profile !== undefined && body.pool !== undefined && body.profile !== body.pool) {
    throw new ApiError('invalid_profile', {
      detail: '`profile` and `pool` are two names of one field; send one of them',
      field: 'profile',
    })
  }
  const pool = body.profile ?? body.pool ?? source?.spec.poolRef
  if (pool === undefined) {
    throw new ApiError('invalid_request', {
      detail: 'profile is required: the name of the pool to lease from',
      field: 'profile',
    })
  }
  if (!DNS_LABEL.test(pool)) {
    throw new ApiError('invalid_profile', {
      detail: `The pool name '${shorten(pool)}' is not a DNS label: 1 to 63 of a-z, 0-9 and '-'`,
      field: 'profile',
    })
  }
  return pool
}

export function durationField(text: string | null | undefined, name: string): number | undefined {
  if (text === undefined || text === null) return undefined
  const ms = parseDuration(text)
  if (ms === undefined)
    throw new ApiError('invalid_ttl', {
      detail: `Could not parse ${name} '${shorten(text)}'. ${DURATION_HELP}`,
      field: name,
    })
  return ms
}

/** Returns the time that an extension adds, in milliseconds. */
export function extensionMs({ extend_ttl, extendTtl = extend_ttl }: ExtendLeaseBody): number {
  if (extend_ttl !== undefined && extend_ttl !== extendTtl)
    throw invalidRequest('extend_ttl', '`extend_ttl` and `extendTtl` are two names of one field; send one of them')
  const ms = durationField(extendTtl, 'extend_ttl')
  if (ms === undefined) throw invalidRequest('extend_ttl', 'extend_ttl is required: the time to add, such as `30m`')
  return ms
}

/**
 * Returns the idempotency key from the body or the `Idempotency-Key` header.
 * @throws ApiError `invalid_idempotency_key` if the two differ, or the key is empty or too long.
 */
export function idempotencyKeyOf(
  body: { readonly idempotencyKey?: string | null },
  header: string | undefined,
): string | undefined {
  const inBody = body.idempotencyKey ?? undefined
  if (inBody !== undefined && header !== undefined && inBody !== header) {
    throw new ApiError('invalid_idempotency_key', {
      detail: 'idempotencyKey and the header Idempotency-Key differ',
      field: 'idempotencyKey',
    })
  }
  const key = inBody ?? header
  if (key !== undefined && (key === '' || key.length > MAX_KEY_LENGTH)) {
    throw new ApiError('invalid_idempotency_key', {
      detail: `A key has 1 to ${MAX_KEY_LENGTH} characters`,
      field: 'idempotencyKey',
    })
  }
  return key
}

function idempotencyOf(
  principal: Principal,
  pool: string,
  sent: { body: CreateLeaseBody; keyHeader: string | undefined },
) {
  const key = idempotencyKeyOf(sent.body, sent.keyHeader)
  return key === undefined ? undefined : { keyHash: keyHash(principal, key), requestHash: requestHash(pool, sent.body) }
}

export function keyHash(principal: Pick<Principal, 'type' | 'identity'>, key: string): string {
  return hash('sha256', `${ownerKey(principal)}\n${key}`)
}

/**
 * Hashes every request field that affects the lease, to detect an idempotency key that is reused for another request.
 * Absent and null fields hash alike.
 */
function requestHash(pool: string, body: CreateLeaseBody): string {
  const parts = [body.ttl, body.alias, body.metadata, body.cleanup_mode, body.allow_stale, body.idle_timeout]
  // These fields are appended only when present, so that a request without them still matches the hashes stored on existing leases.
  const later = [body.diagnostics, body.from].filter((part) => part !== undefined && part !== null)
  return hash('sha256', JSON.stringify([pool, ...parts.map((part) => sorted(part) ?? null), ...later]))
}

/** Truncates a caller's input before it is quoted in an error. */
function shorten(text: string): string {
  return text.length <= 80 ? text : `${text.slice(0, 80)}...`
}
