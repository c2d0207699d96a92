/**
 * Turns the `--healthy-if` and `--next-if` commands of a run into health checks of its ManagedCluster. The names and
 * messages of the checks are stored in the cluster, so they never quote a command.
 */

import { formatDuration } from '../../api/duration.ts'
import type { NodeHealthCheck } from '../../api/v1alpha1/health-check.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import type { CheckType } from '../nodes/state/checks.ts'
import type { CommandOutcome, RunOptions } from './record.ts'
import { hasPlaceholder } from './targets.ts'

export interface RunCheck {
  /** The command-line option that gave the check, with a number if that option was given more than once. */
  readonly name: string
  readonly role: NonNullable<NodeHealthCheck['role']>
  readonly command: readonly string[]
}

export const judgesOneNode = ({ role, command }: RunCheck): boolean =>
  role === 'Recovery' && command.some(hasPlaceholder)

/**
 * The time that is added to a check's timeout so that its command can be ended. A command that overruns gets SIGTERM,
 * and SIGKILL ten seconds later, and the health monitor has to wait for both.
 */
const ENDING_MS = 15_000

export function renderCheck(check: RunCheck, timeoutMs: number, { recoveryTimeout }: RunOptions): NodeHealthCheck {
  const type: CheckType = judgesOneNode(check) ? 'nodeCommand' : 'command'
  return omitUndefined<NodeHealthCheck>({
    name: check.name,
    type: type as NodeHealthCheck['type'],
    role: check.role,
    timeout: formatDuration(timeoutMs + ENDING_MS),
    recoveryTimeout: check.role === 'Recovery' ? recoveryTimeout : undefined,
  })
}

/** Returns a phrase that says how a query command, such as a health check, has ended. */
export function describeEnding(outcome: CommandOutcome): string {
  if (typeof outcome === 'number') return `it exited with ${outcome}`
  return outcome === 'TimedOut' ? 'it was ended at --ask-timeout, which you can raise' : 'it could not be started'
}
