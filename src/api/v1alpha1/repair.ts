/** `spec.repair` of a ManagedCluster. */
import { choice, duration, object, optional } from '../field.ts'

export const DEFAULT_DEAD_AFTER = '10m'

export const RepairSchema = object('How operations treat nodes that are not Ready.', {
  deadAfter: optional(
    duration(
      `A node that has not been Ready for this long is dead: it is replaced or removed without waiting for healthy neighbours. Default: ${DEFAULT_DEAD_AFTER}.`,
    ),
  ),
  unreadyWorkers: optional(
    choice(
      ['BlockAll', 'CountInGroup'] as const,
      '`BlockAll` (default): a worker that is not Ready keeps every healthy node from going down. `CountInGroup`: it only counts against `maxUnavailable` of its own group.',
    ),
  ),
})
