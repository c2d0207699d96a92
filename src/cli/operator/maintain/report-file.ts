/** `--report`: the timeline of a run, which exists only in this process. */
import { accessSync, constants, statSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename, dirname, resolve } from 'node:path'
import { KobeError } from '../../../client/errors.ts'
import { saveFile, writing } from '../../../client/save-file.ts'
import { operationReport } from '../../../http/operations/operation-report.ts'
import { isKubeError } from '../../../kube/errors.ts'
import { markdownReport } from '../../nodes/markdown-report.ts'
import { usageError } from '../../user-error.ts'
import type { Run } from './follow-run.ts'
import type { MaintainRequest } from './request.ts'
import type { Session } from './session.ts'

/** Fails before any node is touched. */
export function requireReportFile({ reportFile, mode }: MaintainRequest, cwd: string): void {
  if (reportFile === undefined) return
  const path = resolve(cwd, reportFile)
  const stats = writing(path, () => statSync(path, { throwIfNoEntry: false }))
  if (stats?.isDirectory()) throw usageError(`--report ${reportFile} is a folder`, 'name a file')
  if (stats?.isFile() && stats.size > 0 && mode === 'resume')
    throw usageError(
      `--report ${reportFile} exists, and the report of a resumed run lacks the earlier nodes`,
      'name another file',
    )
  writing(path, () => accessSync(stats ? path : dirname(path), constants.W_OK))
}

/** Who the cluster takes the user for. Kubernetes tells that since 1.28. */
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

/** A file that cannot be written must not keep the run from cleaning up, so the report then goes to stderr. */
export async function writeReport({ context, request, cluster, engine }: Run, requestedBy: string): Promise<void> {
  const { reportFile, command, mode } = request
  if (reportFile === undefined || engine.operation === undefined) return
  const whole = operationReport(engine.operation, await engine.timeline(), Date.now())
  const report = {
    ...whole,
    operation: { ...whole.operation, cluster: cluster.context, requestedBy },
    // Its arguments may be secret.
    request: `Drain each node, and run ${basename(command[0] ?? '')} for it`,
    omissions: [
      ...(mode === 'resume' ? ['This report covers the run since it was resumed.'] : []),
      ...(whole.operation.ended ? [] : ['The run was interrupted.']),
      ...whole.omissions,
    ],
  }
  const text = reportFile.endsWith('.json') ? `${JSON.stringify(report, null, 2)}\n` : markdownReport(report)
  try {
    saveFile(resolve(context.cwd, reportFile), text)
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    context.output.note([`kobe: ${error.message} (${error.why}), so here is the report:`, ...text.split('\n')])
  }
}
