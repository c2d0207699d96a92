/** Continues an unfinished rollout, for `kobe node rollout --resume` and for the web page. */

import { omitUndefined } from '../base/omit-undefined.ts'
import type { Answer, Input } from './operations.ts'

type Operation = Omit<Answer<'getOperation'>, 'etaMs'>
type RolloutRequest = Omit<Input<'planRolloutOfSettings'>['body'], 'type'>
type Pace = Pick<RolloutRequest, 'maxUnavailable' | 'allowLastWorker' | 'orderBy'>

/**
 * Returns a request for the nodes that the rollout has not finished. The rollout's `overrides` of safety checks are not
 * copied, because they apply to a single operation.
 */
export function restOfRollout(operation: Operation): RolloutRequest {
  const { uid, restart, selector, groups } = operation
  return omitUndefined({
    // The restart keeps the original ID, so that the nodes which were already restarted under that ID are skipped.
    restart: restart && { ...restart, id: restart.id ?? uid },
    selector,
    groups,
    ...paceOf(operation),
  })
}

/** Returns the limits and the order that the user chose for a rollout. They also hold for resuming it and for going back. */
export const paceOf = ({ maxUnavailable, allowLastWorker, orderBy }: Operation): Pace =>
  omitUndefined<Pace>({ maxUnavailable: maxUnavailable as Pace['maxUnavailable'], allowLastWorker, orderBy })
