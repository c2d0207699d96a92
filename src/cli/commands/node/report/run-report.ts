/**
 * Defines the report of `kobe node maintain` and `retire`, which extends that of a node operation. The report is kept
 * on the user's machine, because no Kobe server knows of these runs.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeAccount } from '../../../../api/node-outcomes.ts'
import { parseJson, readUserFile } from '../../../../client/user-file.ts'
import type { RunPart } from '../../../../core/maintain/record/record.ts'
import type { NodeChange } from '../../../../core/maintain/turns/node-changes.ts'
import type { OperationReport } from '../../../../wording/describe-report.ts'
import type { CommandContext } from '../../../define-command.ts'

export interface RunReport extends OperationReport {
  /** A summary that says how many nodes are done, and which are not done, were skipped, joined or vanished. */
  readonly counts?: string
  /** How the run has ended. It differs from the phase of its operation, which also succeeds when the time ends. */
  readonly verdict?: string
  readonly outcomes?: readonly NodeAccount[]
  readonly systems?: readonly NodeChange[]
  /** The processes that have worked on the run, in order. */
  readonly parts?: readonly RunPart[]
}

export const SYSTEM_COLUMNS: readonly string[] = ['Node', 'Rebooted', 'Kernel', 'OS image', 'Runtime', 'Kubelet']

export function systemRow({ node, rebooted, before, after }: NodeChange): string[] {
  const cells = (['kernel', 'osImage', 'runtime', 'kubelet'] as const).map((part) =>
    before?.[part] === after[part] ? after[part] || '-' : `${before?.[part] || 'unknown'} -> ${after[part]}`,
  )
  return [node, rebooted ? 'yes' : 'no', ...cells]
}

/**
 * Returns the path of a run's saved report. The run's name is URL-encoded, because it comes from the cluster and must
 * not be able to point outside the folder.
 */
export const keptReportPath = ({ env }: CommandContext, run: string): string =>
  join(env.configHome, 'kobe', 'reports', `${encodeURIComponent(run)}.json`)

/** Returns the saved report of a run, or undefined if this machine has no report under that name. */
export function readKeptReport(context: CommandContext, run: string): RunReport | undefined {
  const path = keptReportPath(context, run)
  const report: unknown = existsSync(path) ? parseJson(readUserFile(path)).value : undefined
  return report as RunReport | undefined
}
