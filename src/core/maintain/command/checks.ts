/**
 * Turns the `--healthy-if` and `--next-if` commands of a run into health checks of its ManagedCluster. The names and
 * messages of the checks are stored in the cluster, so they give a command's program, and never its arguments.
 */

import { formatDuration } from '../../../api/duration.ts'
import type { NodeHealthCheck } from '../../../api/v1alpha1/health-check.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { CheckType } from '../../nodes/state/checks.ts'
import type { CommandOutcome, RunOptions } from '../record/record.ts'
import { hasPlaceholder } from './targets.ts'

export interface RunCheck {
  /** The file name of the check's program, with a number if several checks have the same one. */
  readonly name: string
  readonly role: NonNullable<NodeHealthCheck['role']>
  readonly command: readonly string[]
}

const MAX_PROGRAM_NAME = 40

export function withNames(checks: readonly Omit<RunCheck, 'name'>[]): RunCheck[] {
  const programs = checks.map(({ command: [program = ''] }) =>
    program.replace(/.*[/\\]/, '').slice(0, MAX_PROGRAM_NAME),
  )
  return checks.map((check, at) => {
    const program = programs[at] ?? ''
    const countIn = (names: readonly string[]): number => names.filter((name) => name === program).length
    return { ...check, name: countIn(programs) === 1 ? program : `${program} #${countIn(programs.slice(0, at + 1))}` }
  })
}

export const optionOf = ({ role }: RunCheck): string => (role === 'Service' ? '--healthy-if' : '--next-if')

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
