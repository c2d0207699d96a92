import { define } from '../server/define-error.ts'

export const LEASE_ERRORS = {
  invalid_alias: define(
    400,
    'Invalid lease alias',
    'The alias is not a DNS label (1 to 63 of a-z, 0-9 and `-`, alphanumeric at both ends).',
  ),
  invalid_ttl: define(
    400,
    'Invalid TTL format',
    'A duration is not of the form `30m`, `1h`, `2h30m` (units h, m, s; at most 365 days).',
  ),
  ttl_too_short: define(400, 'TTL too short', 'After the limit of the policy nothing is left of the TTL.'),
  lease_not_bound: define(400, 'The lease is not in Bound phase', 'Only a Bound lease can be extended.'),
  extension_budget_exhausted: define(
    400,
    'Maximum extensions reached',
    'The lease was extended as often as the policy allows.',
  ),
  extension_too_long: define(
    400,
    'Extension would exceed maximum TTL',
    'The new expiry would lie after the moment of binding plus the `maxTtl` of the policy.',
  ),
  extension_refused: define(
    400,
    'The lease cannot be extended',
    'No rule of an AccessPolicy covers the lease any more, or its record is incomplete.',
  ),
  lease_not_found: define(
    404,
    'Lease not found',
    "There is no such lease among those of the caller. The same answer for a missing lease and for somebody else's.",
  ),
  diagnostics_not_found: define(
    404,
    'No diagnostics available for this lease',
    'Neither the request nor the pool asked for diagnostics, they are not made yet, or they have been removed.',
  ),
  alias_in_use: define(
    409,
    'The alias is already in use by an active lease',
    'Another active lease of the caller has this alias. Release it, or choose another.',
  ),
  lease_ended: define(
    409,
    'The lease has ended',
    'The lease is released, expired or being recycled, so nothing can be changed on it.',
  ),
  conflict_retryable: define(
    409,
    'The lease is changing too fast',
    'Other writers won every attempt. Send the request again.',
  ),
  cleanup_mode_unsupported: define(
    422,
    'The pool does not support the cleanup mode',
    'VerifiedDestroy needs a backend that can prove the absence of everything it made.',
  ),
  quota_exhausted: define(
    429,
    'Concurrent lease limit reached',
    'The caller holds as many active leases as its policy allows. No `Retry-After`: release one first.',
  ),
  admission_busy: define(
    503,
    'Unable to verify lease quota',
    'The admission record of the caller is contended or cannot be read. Carries `Retry-After`; nothing was created.',
  ),
}
