/** The fields of a NodeOperation that only strategy Replace has. */
import { Type } from '@sinclair/typebox'
import { duration, flag, optional, timestamp } from '../field.ts'
import { amount } from './node-group.ts'

export const REPLACE_FIELDS = {
  maxSurge: optional(
    Type.Unsafe<number | string>({
      ...amount(
        'For Replace: the number or percentage of new nodes per group that join before old nodes are drained. With 0, up to `maxUnavailable` old nodes are removed before their replacements are created. Default: the value of `maxUnavailable`.',
      ),
      minimum: 0,
      pattern: '^(0|[1-9][0-9]{0,4}|([1-9]?[0-9]|100)%)$',
    }),
  ),
  drainTimeout: optional(
    duration(
      "For Replace: how long a drain may take before its remaining pods are deleted despite disruption budgets. By default, the cluster's `spec.drain` applies.",
    ),
  ),
  cordonAllOld: optional(flag('For Replace: cordon every outdated node from the start, not just the current batch.')),
  createdBefore: optional(timestamp('For Replace: also replace machines created before this instant.')),
}
