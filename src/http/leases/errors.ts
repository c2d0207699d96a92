import { define } from '../server/errors.ts'

export const LEASE_ERRORS = {
  invalid_alias: define(
    400,
    'Invalid lease alias',
    'The alias is not a DNS label (1 to 63 of a-z, 0-9 and `-`, alphanumeric at both ends).',
  ),
  invalid_ttl: define(
    400,
    'Invalid TTL format',
    'A duration is not of the form `30m`, `1.5h`, `2h30m` or `7d` (at most 365 days).',
  ),
  ttl_too_short: define(400, 'TTL too short', "The TTL is zero after applying the policy's limit."),
  lease_not_bound: define(
    400,
    'The lease is not in Bound phase',
    'Only a Bound lease can be extended or kept, or have its token replaced.',
  ),
  extension_budget_exhausted: define(
    400,
    'Maximum extensions reached',
    'The lease has used all the extensions that the policy allows.',
  ),
  extension_too_long: define(
    400,
    'Extension would exceed maximum TTL',
    'The new expiry would exceed the `maxTtl` of the policy or the pool, counted from binding.',
  ),
  extension_refused: define(400, 'The lease cannot be extended', 'The record of the lease is incomplete.'),
  leases_forbidden: define(
    403,
    "Not allowed on other requesters' leases",
    "The caller's AccessPolicy rule does not allow this action on other callers' leases. The rule must list the verb under `leases`, and some actions are for the holder alone.",
  ),
  lease_not_found: define(
    404,
    'Lease not found',
    'The lease does not exist, or belongs to someone else and the caller may not see it.',
  ),
  diagnostics_not_found: define(
    404,
    'No diagnostics available for this lease',
    'Diagnostics were not enabled, are not captured yet, or have expired.',
  ),
  alias_in_use: define(
    409,
    'The alias is already in use by an active lease',
    'Another active lease of the caller has this alias. Release it, or choose another.',
  ),
  lease_ended: define(
    409,
    'The lease has ended',
    'The lease is released, expired or recycling, and cannot be changed.',
  ),
  lease_changed: define(
    409,
    'The lease has got its cluster',
    'The request has `if_phase=Pending`, but the lease has left the queue, so nothing was released. To destroy its cluster, release the lease without `if_phase`.',
  ),
  fork_pending: define(
    409,
    'A fork of the lease is still pending',
    'Another lease was requested with `from` and still waits for its copy of this cluster. Wait until that lease is Bound, or release it first.',
  ),
  conflict_retryable: define(
    409,
    'The lease is changing too fast',
    'Every attempt conflicted with another writer. Retry the request.',
  ),
  cleanup_mode_unsupported: define(
    422,
    'The pool does not support the cleanup mode',
    'VerifiedDestroy requires a backend that can prove that everything it created is gone.',
  ),
  fork_refused: define(
    422,
    'The lease cannot be forked',
    "The lease in `from` is not Bound, is of another pool or needs VerifiedDestroy, the pool's backend cannot copy a cluster, or the caller's team is at the pool's limit.",
  ),
  quota_exhausted: define(
    429,
    'Concurrent lease limit reached',
    "The caller has reached its policy's limit of active leases. No `Retry-After`: release one first.",
  ),
  receipts_unacknowledged: define(
    429,
    'Too many teardown receipts are not acknowledged',
    'The caller has reached the limit of unacknowledged receipts, and asked for another VerifiedDestroy lease. No `Retry-After`: acknowledge some first.',
  ),
  admission_busy: define(
    503,
    'Unable to verify lease quota',
    "Kobe could not check the caller's quota, because other requests are updating the quota record or the record cannot be read. Nothing was created. Retry after `Retry-After` seconds.",
  ),
  receipt_not_found: define(
    404,
    'The lease has no teardown receipt',
    'The lease did not ask for VerifiedDestroy, or ended before it got a cluster.',
  ),
  receipt_not_final: define(
    409,
    'The teardown receipt is not final',
    'The receipt is not final yet, because the cluster is still leased, is being destroyed, or is quarantined.',
  ),
}
