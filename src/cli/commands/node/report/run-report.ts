/** What the report of `kobe node maintain` adds to that of an operation, and where it is kept. No server knows of such a run. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { OperationReport } from '../../../../client/describe-report.ts'
import { parseJson, readUserFile } from '../../../../client/user-file.ts'
import type { CommandContext } from '../../../define-command.ts'

type Versions = Readonly<Record<string, string>>

interface SystemView {
  readonly node: string
  readonly rebooted: boolean
  readonly before?: Versions | undefined
  readonly after: Versions
}

export interface RunReport extends OperationReport {
  /** Which nodes are done, and which have joined or vanished. */
  readonly counts?: string
  readonly systems?: readonly SystemView[]
}

export const SYSTEM_COLUMNS: readonly string[] = ['Node', 'Rebooted', 'Kernel', 'OS image', 'Runtime', 'Kubelet']

export function systemRow({ node, rebooted, before, after }: SystemView): string[] {
  const cells = ['kernel', 'osImage', 'runtime', 'kubelet'].map((part) =>
    before?.[part] === after[part] ? after[part] || '-' : `${before?.[part] || 'unknown'} -> ${after[part]}`,
  )
  return [node, rebooted ? 'yes' : 'no', ...cells]
}

/** The name of a run is read from its cluster, so it must not choose the folder. */
export const keptReportPath = ({ env }: CommandContext, run: string): string =>
  join(env.configHome, 'kobe', 'reports', `${encodeURIComponent(run)}.json`)

/** Returns undefined if no run of this name has ended on this machine. */
export function readKeptReport(context: CommandContext, run: string): RunReport | undefined {
  const path = keptReportPath(context, run)
  const report: unknown = existsSync(path) ? parseJson(readUserFile(path)).value : undefined
  return report as RunReport | undefined
}
