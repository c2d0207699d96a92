/** Writes the report of a run, both to the `--report` file and to the config folder, where a later `kobe node report` finds it. */

import { accessSync, constants, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, dirname, resolve } from 'node:path'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { KobeError } from '../../../../client/errors.ts'
import { saveFile, writing } from '../../../../client/save-file.ts'
import { operationReport } from '../../../../http/operations/operation-report.ts'
import { isKubeError } from '../../../../kube/errors.ts'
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

/**
 * Returns who started the run, for the report: the Kubernetes user name and this machine's hostname. The user name
 * comes from a SelfSubjectReview, which needs Kubernetes 1.28 or later.
 */
export async function askRequester({ cluster, context: { signal } }: Session): Promise<string> {
  const review = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
  const answer = await cluster.client
    .raw('POST', `/apis/${review.apiVersion}/selfsubjectreviews`, review, { signal })
    .catch((error: unknown) => {
      if (!isKubeError(error)) throw error
    })
  const user = (answer as { status?: { userInfo?: { username?: string } } } | undefined)?.status?.userInfo?.username
  return `${user ?? `the user of context ${cluster.context}`} on ${hostname()}`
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
  requestedBy: string,
  result: RunResult | undefined,
  remedy: string | undefined,
): Promise<void> {
  const { verb, reportFile, command } = request
  if (runner.operation === undefined) return
  const whole = operationReport(runner.operation, await runner.timeline(), Date.now())
  const { id, startedAt } = store.record
  const report: RunReport = {
    ...whole,
    operation: omitUndefined({
      ...withEarlierGaps(whole.operation, store.record),
      cluster: cluster.context,
      startedAt,
      requestedBy,
      remedy,
    }),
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
