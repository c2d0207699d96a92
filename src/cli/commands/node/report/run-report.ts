/** Finds the reports of runs, which are kept on the user's machine, because no Kobe server knows of these runs. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { parseJson, readUserFile } from '../../../../client/user-file.ts'
import type { CommandContext } from '../../../define-command.ts'
import type { RunReport } from '../maintain/report.ts'

export const SYSTEM_COLUMNS: readonly string[] = ['Node', 'Rebooted', 'Kernel', 'OS image', 'Runtime', 'Kubelet']

export function systemRow({ node, rebooted, before, after }: NonNullable<RunReport['systems']>[number]): string[] {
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
