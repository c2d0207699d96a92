/** Writes the report of a run, both to the `--report` file and to the config folder, where a later `kobe node report` finds it. */

import { accessSync, constants, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, dirname, resolve } from 'node:path'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { KobeError } from '../../../../client/errors.ts'
import { saveFile, writing } from '../../../../client/save-file.ts'
import { describeUser } from '../../../../core/maintain/parts.ts'
import type { RunPart } from '../../../../core/maintain/record.ts'
import { operationReport } from '../../../../http/operations/operation-report.ts'
import { askUser } from '../../../host/user-cluster.ts'
import { usageError } from '../../../user-error.ts'
import { markdownReport } from '../report/markdown-report.ts'
import type { RunReport } from '../report/run-report.ts'
import { keptReportPath } from '../report/run-report.ts'
import type { Run } from './follow-run.ts'
import { withEarlierGaps } from './follow-run.ts'
import type { MaintainRequest } from './request.ts'
import type { RunResult } from './run-result.ts'
import { describeCounts } from './run-result.ts'
import type { Session } from './session.ts'
import { wordsOf } from './way-out.ts'

/** Throws if the `--report` file cannot be written. This is checked before any node is changed. */
export function requireReportFile({ reportFile, mode }: MaintainRequest, cwd: string): void {
  if (reportFile === undefined) return
  const path = resolve(cwd, reportFile)
  const stats = writing(path, () => statSync(path, { throwIfNoEntry: false }))
  if (stats?.isDirectory()) throw usageError(`--report ${reportFile} is a folder`, 'name a file')
  if (stats?.isFile() && stats.size > 0 && mode === 'resume')
    throw usageError(
      `--report ${reportFile} exists, and a resume does not overwrite an earlier report`,
      'name another file',
    )
  writing(path, () => accessSync(stats ? path : dirname(path), constants.W_OK))
}

/** The options with which a user sets a safeguard aside or decides about a node. None of their values is secret. */
const OVERRIDE = /^(allow|accept|discard|skip|retry|assumeDone|withoutChecks|force|maxFailed)/

/** Returns the part of the run that this process is about to begin. */
export async function newPart({ cluster, context, request }: Session): Promise<RunPart> {
  const overrides = wordsOf(Object.entries(request.given).filter(([name]) => OVERRIDE.test(name)))
  return omitUndefined<RunPart>({
    startedAt: formatTimestamp(cluster.clock.now()),
    user: await askUser(cluster, context.signal),
    host: hostname(),
    reason: request.options.reason,
    overrides: overrides.length > 0 ? overrides : undefined,
  })
}

/** Writes a file. If the write fails, returns the reason instead of throwing, so that the failure does not hide the run's result. */
function trySave(path: string, text: string): string | undefined {
  try {
    saveFile(path, text)
    return undefined
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    return `${error.message} (${error.why})`
  }
}

/**
 * Writes the report of a run. `result` is undefined if the run could not clean up. `remedy` replaces the operation's
 * own remedy, which names commands that need a Kobe server.
 */
export async function writeReport(
  { context, request, cluster, runner, store }: Run,
  result: RunResult | undefined,
  remedy: string | undefined,
): Promise<void> {
  const { verb, reportFile, command } = request
  if (runner.operation === undefined) return
  const whole = operationReport(runner.operation, await runner.timeline(), cluster.clock.now())
  const { id, startedAt, parts = [] } = store.record
  const report: RunReport = {
    ...whole,
    operation: omitUndefined({
      ...withEarlierGaps(whole.operation, store.record),
      cluster: cluster.context,
      startedAt,
      requestedBy: parts[0] && describeUser(parts[0]),
      remedy,
    }),
    parts,
    // The report names only the program, because the command's arguments may contain secrets.
    request: `${verb === 'retire' ? 'Retire' : 'Drain'} each node${command[0] ? `, and run ${basename(command[0])} for it` : ''}`,
    omissions: [...(whole.operation.ended ? [] : ['The run was interrupted.']), ...whole.omissions],
    ...(result && { counts: describeCounts(result), systems: result.systems }),
  }
  saveReport(context, report, id, reportFile)
}

function saveReport(context: Run['context'], report: RunReport, id: string, reportFile: string | undefined): void {
  const json = `${JSON.stringify(report, null, 2)}\n`
  const notKept = trySave(keptReportPath(context, id), json)
  if (reportFile === undefined) {
    if (notKept !== undefined) context.output.hint(`the report is not kept: ${notKept}`)
    return
  }
  const text = reportFile.endsWith('.json') ? json : markdownReport(report)
  const problem = trySave(resolve(context.cwd, reportFile), text)
  if (problem !== undefined) context.output.note([`kobe: ${problem}, so here is the report:`, ...text.split('\n')])
}
