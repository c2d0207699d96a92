import { define } from '../server/errors.ts'

export const OPERATION_ERRORS = {
  operation_not_found: define(
    404,
    'Operation not found',
    'The operation does not exist, or the caller may not view its cluster.',
  ),
  operation_ended: define(409, 'The operation has ended', 'An ended operation cannot be cancelled or given settings.'),
  plan_changed: define(
    409,
    'The cluster has changed since the plan',
    'The plan has changed since you got its digest, so nothing was started. Ask for the plan again, and pass its `digest`.',
  ),
  operation_unsupported: define(
    422,
    'The operation is not supported',
    "The cluster's provider or this operator does not support the requested operation.",
  ),
  scale_refused: define(
    422,
    'The scale request is refused',
    'The size, group or node names cannot be applied; `detail` says why. Nothing was changed.',
  ),
  upgrade_refused: define(
    422,
    'The upgrade is refused',
    'The version breaks the skew policy, differs from that of an unfinished upgrade, or fails another check; `detail` says which.',
  ),
  operation_not_started: define(
    503,
    'The operation did not start',
    'No operator started the operation in time, so the operation was cancelled and its settings were not stored. Sets `Retry-After`.',
  ),
}
