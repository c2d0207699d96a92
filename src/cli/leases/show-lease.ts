/** Prints one lease, never including its credential. */

import { shellQuoted } from '../../base/shell-quoted.ts'
import type { LeaseDetail } from '../../client/api.ts'
import type { TemplateState } from '../../client/wait-for-lease.ts'
import { describeWait, templateWarning } from '../../client/wait-for-lease.ts'
import { processEnv } from '../../config.ts'
import type { CommandContext } from '../define-command.ts'
import { piece } from '../terminal/live/line.ts'
import { describeTimeLeft } from '../terminal/progress.ts'

/** A lease to print. Most fields are optional, so that the shorter response of `POST /v1/leases` also fits. */
export type ShownLease = Pick<LeaseDetail, 'id' | 'phase' | 'profile'> & Partial<LeaseDetail>

export async function showLease(context: CommandContext, lease: ShownLease, kubeconfigPath?: string): Promise<void> {
  const { kubeconfig: _, ...rest } = lease
  await context.output.result({ ...rest, kubeconfigPath }, () => printLease(context, lease, kubeconfigPath))
}

function printLease({ output, format }: CommandContext, lease: ShownLease, kubeconfigPath?: string): void {
  printFields({ output }, [
    ['Lease', lease.id],
    ['Alias', lease.alias],
    ['Pool', lease.profile],
    ['Phase', lease.phase],
    ['Cluster', lease.cluster_name],
    ['URL', lease.url],
    ['TTL', format === 'wide' ? lease.ttl : undefined],
    ['Expires', lease.expires_at],
    ['Idle timeout', lease.idle_timeout],
    ['Cleanup', lease.cleanup_mode],
    ['Kubeconfig', kubeconfigPath],
  ])
  if (kubeconfigPath === undefined) return
  output.line()
  output.line([piece(useKubeconfig(kubeconfigPath, processEnv(), process.platform))])
}

/**
 * Returns the command that sets KUBECONFIG in the user's shell. On Windows, the shell is detected by `MSYSTEM` (Git
 * Bash) and `PROMPT` (cmd.exe), and is otherwise taken to be PowerShell.
 * @internal
 */
export function useKubeconfig(path: string, env: ReturnType<typeof processEnv>, platform: NodeJS.Platform): string {
  if (platform !== 'win32' || env['MSYSTEM']) return `export KUBECONFIG=${shellQuoted(path)}`
  return env['PROMPT'] ? `set "KUBECONFIG=${path}"` : `$env:KUBECONFIG = '${path.replaceAll("'", "''")}'`
}

/** Prints aligned `Name  value` lines. A field without a value is left out. */
export function printFields(
  { output }: Pick<CommandContext, 'output'>,
  rows: ReadonlyArray<readonly [string, string | undefined]>,
): void {
  const width = Math.max(12, ...rows.map(([name, value]) => (value ? name.length + 1 : 0)))
  for (const [name, value] of rows) if (value) output.line([piece(name.padEnd(width), 'faint'), piece(value)])
}

export function warnIfOutdated({ output }: CommandContext, lease: TemplateState): void {
  const warning = templateWarning(lease)
  if (warning !== undefined) output.note(`kobe: warning: ${warning}`)
}

/**
 * Returns a callback that prints what a pending lease is waiting for, and how much of `timeoutMs` is left. The timeout
 * is counted from this call.
 */
export function reportWaiting(
  { output }: CommandContext,
  timeoutMs = Number.POSITIVE_INFINITY,
): (lease: LeaseDetail) => void {
  const deadline = performance.now() + timeoutMs
  return (lease) => {
    const { id, phase, queue_position, reason, message, estimate_seconds, queue_timeout_seconds } = lease
    const facts = { id, phase, queue_position, reason, message, estimate_seconds, queue_timeout_seconds }
    output.progress(`${describeWait(lease)}${describeTimeLeft(deadline - performance.now())}`, facts)
  }
}
