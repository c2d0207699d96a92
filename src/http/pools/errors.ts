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
    'The rule of the AccessPolicy does not list the pool, whether or not it exists.',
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
    'The pool is at its limit and backing off, and no member is Ready. Sets `Retry-After`.',
  ),
  pool_deleting: define(503, 'Pool is being deleted', 'The pool takes no new leases. Lease from another pool.'),
  pool_paused: define(
    409,
    'Pool is paused',
    'The request accepts only the current template, which waits until the pool is resumed.',
  ),
  upgrades_forbidden: define(
    403,
    'Not allowed to change the upgrade',
    'The rule of the AccessPolicy lacks the verb under `upgrades`.',
  ),
  pool_command_refused: define(
    409,
    'The pool was not changed',
    'The pool has no such revision, or the revision cannot be built.',
  ),
  pool_changed: define(
    409,
    'The pool has changed since the preview',
    'Nothing was done. Ask for the preview again, and pass its `digest`.',
  ),
  diff_forbidden: define(
    403,
    'Only administrators may preview an edit',
    'A template can name files of the machine that Kobe runs on.',
  ),
  invalid_manifest: define(422, 'The manifest is not valid', 'The API server would refuse one of its objects.'),
  quarantine_forbidden: define(
    403,
    'Not allowed on quarantined members',
    'The rule of the AccessPolicy lacks the verb under `quarantine`.',
  ),
  quarantine_not_found: define(
    404,
    'No such quarantined member',
    'The member is gone, is not quarantined, or belongs to a pool that the caller may not use.',
  ),
  quarantine_not_retryable: define(
    409,
    'The member has no cleanup to retry',
    'It was quarantined by hand. Releasing it destroys it.',
  ),
}
