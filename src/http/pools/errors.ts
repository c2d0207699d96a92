import { define } from '../server/errors.ts'

export const POOL_ERRORS = {
  invalid_profile: define(
    400,
    'Invalid profile name',
    'The pool name is not a DNS label, or `profile` and `pool` name two different pools.',
  ),
  pool_forbidden: define(
    403,
    'Profile not allowed for your identity type',
    "The caller's AccessPolicy rule does not list the pool, or the pool of the caller's lease. The response is the same whether or not the pool exists.",
  ),
  pool_not_found: define(404, 'Profile not found', 'There is no pool of this name.'),
  pool_exhausted: define(
    503,
    'Pool cannot satisfy a new lease',
    'The pool is failing to create clusters and none is Ready. Sets `Retry-After`.',
  ),
  capacity_blocked: define(
    503,
    'Pool cannot satisfy a new lease',
    'No member is Ready, the pool has its maximum number of members, and it is backing off after failures. Sets `Retry-After`.',
  ),
  pool_deleting: define(
    503,
    'Pool is being deleted',
    'The pool is being deleted and takes no new leases. Lease from another pool.',
  ),
  pool_paused: define(
    409,
    'Pool is paused',
    'The request has `allow_stale: false`, but the pool is paused and serves an earlier template. Resume the pool, or accept an older cluster.',
  ),
  upgrades_forbidden: define(
    403,
    'Not allowed to change the upgrade',
    "The caller's AccessPolicy rule does not list the requested action, such as `pause`, under `upgrades`.",
  ),
  pool_command_refused: define(
    409,
    'The pool was not changed',
    'The pool has no such revision, or the revision cannot be built.',
  ),
  pool_changed: define(
    409,
    'The pool has changed since the preview',
    'The pool has changed since the preview, so nothing was done. Ask for the preview again, and pass its `digest`.',
  ),
  diff_forbidden: define(
    403,
    'Only administrators may preview an edit',
    "Only an administrator may preview an edit, because a pool's template can name files on the machine that Kobe runs on.",
  ),
  invalid_manifest: define(
    422,
    'The manifest is not valid',
    'The API server would refuse one of the objects in the request.',
  ),
  quarantine_forbidden: define(
    403,
    'Not allowed on quarantined members',
    "The caller's AccessPolicy rule does not list the requested action, such as `retry`, under `quarantine`.",
  ),
  quarantine_not_found: define(
    404,
    'No such quarantined member',
    'The member is gone, is not quarantined, or belongs to a pool that the caller may not use.',
  ),
  quarantine_not_retryable: define(
    409,
    'The member has no cleanup to retry',
    'The member was quarantined by hand, so it has no cleanup to retry. Releasing the member destroys it.',
  ),
}
