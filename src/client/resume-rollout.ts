/** Continues an unfinished rollout, for `kobe node rollout --resume` and for the web page. */

import { omitUndefined } from '../base/omit-undefined.ts'
import type { Answer, Input } from './operations.ts'

type Operation = Omit<Answer<'getOperation'>, 'etaMs'>
type RolloutRequest = Omit<Input<'planRolloutOfSettings'>['body'], 'type'>

/** Returns undefined if the operation, which has ended, can be resumed. */
export function whyNotResumable({ type, strategy, phase, progress }: Operation): 'OtherKind' | 'Done' | undefined {
  if (type !== 'Rollout' || strategy === 'Replace') return 'OtherKind'
  return phase === 'Succeeded' && !progress?.skipped ? 'Done' : undefined
}

/** Returns the request that covers the nodes which the rollout has not finished. Overrides are for one operation, so they are not repeated. */
export function restOfRollout(operation: Operation): RolloutRequest {
  const { uid, restart, selector, groups, maxUnavailable, allowLastWorker } = operation
  return omitUndefined({
    // A node that was restarted under this ID is skipped.
    restart: restart && { ...restart, id: restart.id ?? uid },
    selector,
    groups,
    maxUnavailable: maxUnavailable as RolloutRequest['maxUnavailable'],
    allowLastWorker,
  })
}
