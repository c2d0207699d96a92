/** Prints the result of `kobe node drill`, and chooses its exit code. */

import { plural } from '../../../../base/plural.ts'
import { someOf } from '../../../../base/some-of.ts'
import type { DrillResult } from '../../../../core/drill/judge-drill.ts'
import type { CommandContext } from '../../../define-command.ts'
import { EXIT, type ExitCode, UserError } from '../../../user-error.ts'
import { isText } from '../maintain/terminal.ts'

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)}s`

/**
 * Prints the drill's timeline, request counts and likely causes of failures. `isComplete` is false if the restart of
 * the workers failed, in which case the drill has not passed.
 */
export async function printDrill(context: CommandContext, result: DrillResult, isComplete: boolean): Promise<void> {
  const { output, format } = context
  const passed = isComplete && result.problems.length === 0
  if (format === 'json') return output.event({ event: 'drill', passed, ...result })
  if (!isText(context)) {
    output.line('---')
    return await output.data({ passed, ...result }, format)
  }
  output.line()
  for (const { atMs, text } of timelineOf(result)) output.wrap(`${seconds(atMs).padStart(6)}  `, text)
  output.section(
    ['URL', 'REQUESTS', 'FAILED'],
    result.urls.map(({ url, requests, failed }) => [url, `${requests}`, `${failed}`]),
  )
  output.line()
  for (const { message, fix } of result.warnings) {
    output.wrap('Warning: ', message)
    output.wrap('    fix: ', fix)
  }
  for (const [message, fix] of new Map(
    result.urls.flatMap(({ causes }) => causes.map((cause) => [cause.message, cause.fix])),
  )) {
    output.wrap('Likely cause: ', message)
    output.wrap('         fix: ', fix)
  }
  if (passed) output.line(`The drill has passed: ${plural(result.workers.length, 'worker')} restarted.`)
}

function timelineOf({ events, urls }: DrillResult): { atMs: number; text: string }[] {
  const changes = events.map(({ atMs, node, pod }) => ({
    atMs,
    text: pod ? `${pod} is evicted from ${node}` : `${node} restarts`,
  }))
  const failures = urls.flatMap(({ url, outages }) =>
    outages.map(({ fromMs, toMs, failed, errors }) => ({
      atMs: fromMs,
      text: `${plural(failed, 'request')} to ${url} failed in ${seconds(toMs - fromMs)}: ${someOf(errors)}`,
    })),
  )
  return [...changes, ...failures].sort((one, other) => one.atMs - other.atMs)
}

export function verdictOf({ problems, urls, inconclusive }: DrillResult): ExitCode {
  if (problems.length === 0) return EXIT.ok
  if (inconclusive)
    throw new UserError('the drill is inconclusive', {
      why: problems.join('; '),
      fix: 'check that the machine has spare cores, and that the application answers steadily without a drain; then run the drill again',
      exitCode: EXIT.doubtful,
    })
  const isUnexplained = urls.some(({ failed, causes }) => failed > 0 && causes.length === 0)
  throw new UserError('the drill has failed', {
    why: problems.join('; '),
    fix: isUnexplained
      ? 'none of the usual causes applies; check that the readiness probe tests this URL, that the preStop hook works, and that the server finishes its requests after SIGTERM'
      : 'remove the cause, and run the drill again',
    exitCode: EXIT.operationFailed,
  })
}
