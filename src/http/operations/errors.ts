import { define } from '../server/define-error.ts'

export const OPERATION_ERRORS = {
  operation_not_found: define(
    404,
    'Operation not found',
    'There is no such operation on a cluster that the caller may view. The same answer for a missing one.',
  ),
  operation_ended: define(
    409,
    'The operation has ended',
    'It has ended, so it can neither be cancelled nor be given settings any more.',
  ),
  operation_unsupported: define(
    422,
    'The operation is not supported',
    'The provider of the cluster, or this operator, cannot do it.',
  ),
  operation_not_started: define(
    503,
    'The operation was not taken up',
    'No operator has taken it up in time, so that its settings could not be stored; it is cancelled. Carries `Retry-After`.',
  ),
}
