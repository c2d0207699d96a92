/** Writes the report of a run, both to the `--report` file and to the config folder, where a later `kobe node report` finds it. */

import { accessSync, constants, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { ConditionType } from '../../../../api/v1alpha1/conditions.ts'
import { withNodeOperationDefaults } from '../../../../api/v1alpha1/defaults.ts'
import type { NodeOperation } from '../../../../api/v1alpha1/node-operation.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { KobeError } from '../../../../client/errors.ts'
import { saveFile, writing } from '../../../../client/save-file.ts'
import { describeUser } from '../../../../core/maintain/record/parts.ts'
import { MAINTAINED_CLUSTER } from '../../../../core/nodes/state/command.ts'
import { operationReport } from '../../../../http/operations/operation-report.ts'
import type { Conclusion } from '../../../../runs/caller.ts'
import { usageError } from '../../../user-error.ts'
import { markdownReport } from '../report/markdown-report.ts'
import { keptReportPath } from '../report/run-report.ts'
import type { RunReport } from './report.ts'
import type { TypedRequest } from './request.ts'
import { describeCounts } from './run-result.ts'
import { withEarlierGaps } from './show-progress.ts'
import type { Terminal } from './terminal.ts'

/** Throws if the `--report` file cannot be written. This is checked before any node is changed. */
export function requireReportFile({ reportFile, mode }: TypedRequest, cwd: string): void {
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

/** Returns what stands in a report for the operation of a run that has begun none. */
function standInFor({ verdict, reason, message }: Conclusion, name: string, time: string): NodeOperation {
  const phase = verdict === 'Succeeded' ? 'Succeeded' : 'Failed'
  const { namespace, name: cluster } = MAINTAINED_CLUSTER
  const ready = {
    type: ConditionType.Ready,
    status: phase === 'Succeeded' ? 'True' : 'False',
    reason,
    message,
    lastTransitionTime: time,
  } as const
  const spec = { type: 'Rollout', strategy: 'Restart', clusterRef: { name: cluster } } as const
  const status: NonNullable<NodeOperation['status']> = {
    phase,
    message,
    startedAt: time,
    finishedAt: time,
    conditions: [ready],
    gaps: { watchedUntil: time },
  }
  return {
    ...withNodeOperationDefaults({ metadata: { name }, spec }),
    metadata: { namespace, name, uid: '', creationTimestamp: time },
    status,
  }
}

const nodesOf = ({ account, result }: Conclusion): Partial<RunReport> => ({
  ...(account && { counts: describeCounts(account, result), outcomes: account.nodes }),
  ...(result && { systems: result.systems }),
})

/** The run's remedy replaces that of the operation, which names commands that need a Kobe server. */
function reportOf({ request, cluster }: Terminal, conclusion: Conclusion, run: string): RunReport {
  const { verb, program, options } = request
  const { record, operation, timeline, verdict, error } = conclusion
  const now = cluster.clock.now()
  const whole = operationReport(operation ?? standInFor(conclusion, run, formatTimestamp(now)), timeline, now)
  const { startedAt = formatTimestamp(now), parts = [] } = record ?? {}
  return {
    ...whole,
    operation: omitUndefined({
      ...withEarlierGaps(whole.operation, record ?? {}),
      cluster: cluster.context,
      startedAt,
      requestedBy: parts[0] && describeUser(parts[0]),
      remedy: error?.advice.fix,
    }),
    parts,
    changes: [(record?.options ?? options).change ?? []].flat(),
    // The report names only the program, because the command's arguments may contain secrets.
    request: `${verb === 'retire' ? 'Retire' : 'Drain'} each node${program && `, and run ${program} for it`}`,
    omissions: [...(whole.operation.ended ? [] : ['The run was interrupted.']), ...whole.omissions],
    verdict,
    ...nodesOf(conclusion),
  }
}

export function writeReport(terminal: Terminal, conclusion: Conclusion, run: string): void {
  const {
    context,
    request: { reportFile, mode },
  } = terminal
  // A resume that has not begun leaves its file free, so that the same line can be repeated.
  if (conclusion.operation === undefined && (reportFile === undefined || mode === 'resume')) return
  const report = reportOf(terminal, conclusion, run)
  const json = `${JSON.stringify(report, null, 2)}\n`
  // A year of nights without work would crowd the folder of the kept reports.
  const notKept = conclusion.operation && trySave(keptReportPath(context, run), json)
  if (reportFile === undefined) {
    if (notKept !== undefined) context.output.hint(`the report is not kept: ${notKept}`)
    return
  }
  const text = reportFile.endsWith('.json') ? json : markdownReport(report)
  const problem = trySave(resolve(context.cwd, reportFile), text)
  if (problem !== undefined) context.output.note([`kobe: ${problem}, so here is the report:`, ...text.split('\n')])
}
