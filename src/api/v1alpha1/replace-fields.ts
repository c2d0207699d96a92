/** The fields of a NodeOperation that only strategy Replace has. */
import { Type } from '@sinclair/typebox'
import { duration, flag, optional, timestamp } from '../field.ts'
import { amount } from './node-group.ts'

export const REPLACE_FIELDS = {
  maxSurge: optional(
    Type.Unsafe<number | string>({
      ...amount(
        'Replace: how many new nodes per group join before their predecessors are drained: a number or a percentage. With 0, `maxUnavailable` nodes are terminated first. Default: the value of `maxUnavailable`.',
      ),
      minimum: 0,
      pattern: '^(0|[1-9][0-9]{0,4}|([1-9]?[0-9]|100)%)$',
    }),
  ),
  drainTimeout: optional(
    duration(
      'Replace: after this long, the remaining pods are deleted regardless of disruption budgets. Default: `drain` of the cluster applies.',
    ),
  ),
  cordonAllOld: optional(flag('Replace: cordon every outdated node from the start, not just the current batch.')),
  createdBefore: optional(timestamp('Replace: also replace machines created before this instant.')),
}
