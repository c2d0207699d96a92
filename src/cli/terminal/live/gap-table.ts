/**
 * Prints an operation's gaps (the times in which a workload had no Ready pod, or a database no majority), in the order
 * in which they began.
 */

import { elapsed } from '../../../base/short-duration.ts'
import type { CommandContext } from '../../define-command.ts'
import { clockTime } from './elapsed.ts'
import type { OperationView } from './operation-view.ts'

export function printGaps(
  output: CommandContext['output'],
  { gaps }: Pick<OperationView, 'gaps'>,
  now: number = Date.now(),
): void {
  const rows = (gaps?.items ?? [])
    .toSorted((a, b) => Date.parse(a.since) - Date.parse(b.since))
    .map(({ name, loses, since, seconds, ongoing, nodes, foreseen }) => [
      { EveryPod: name, Majority: `the majority of ${name}`, LoadBalancer: `the load balancer of ${name}` }[loses],
      clockTime(since, now),
      `${elapsed(seconds === undefined ? now - Date.parse(since) : seconds * 1000)}${ongoing ? ', not over' : ''}`,
      nodes.join(', ') || '-',
      { true: 'yes', false: 'no', undefined: '-' }[`${foreseen}`],
    ])
  output.section(['GAP', 'BEGAN', 'LASTED', 'NODES', 'FORESEEN'], rows)
}
