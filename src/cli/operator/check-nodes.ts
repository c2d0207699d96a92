/** `kobe node check`: connects to a cluster, and prints what restarting its workers would do. */
import { plural } from '../../base/plural.ts'
import { checkWorkers } from '../../controllers/cluster/check-cluster.ts'
import type { ClusterCheck } from '../../core/nodes/preview/cluster-check.ts'
import { systemClock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { CommandContext } from '../define-command.ts'
import { EXIT, type ExitCode, UserError } from '../user-error.ts'
import { connectHost } from './connect-host.ts'

export async function checkNodes({ output, signal }: CommandContext, kubeconfig: readonly string[]): Promise<ExitCode> {
  const client = connectHost(
    { kubeconfig, inCluster: false },
    'name a kubeconfig that works with kubectl: --kubeconfig FILE',
  )
  signal.addEventListener('abort', client.close, { once: true })
  const check = await checkWorkers(client, systemClock)
    .catch((cause: unknown) => {
      signal.throwIfAborted()
      if (!isKubeError(cause)) throw cause
      const isRefused = isKubeError(cause, 'Unauthorized', 'Forbidden')
      throw new UserError(`cannot read the cluster at ${client.server}`, {
        why: cause.message,
        fix: isKubeError(cause, 'Forbidden')
          ? 'use an account that may list nodes, pods, poddisruptionbudgets and daemonsets in all namespaces'
          : 'check the kubeconfig with `kubectl get nodes`',
        exitCode: isRefused ? EXIT.auth : EXIT.unavailable,
        cause,
      })
    })
    .finally(client.close)
  await output.result(check, () => print(output, check))
  const { workers, blocked, warnings, gaps, jobs, unreadable } = check
  if (blocked.length > 0) return EXIT.faulty
  return [warnings, gaps, jobs, unreadable].some(({ length }) => length > 0) || workers.length === 0
    ? EXIT.doubtful
    : EXIT.ok
}

function print(
  output: CommandContext['output'],
  { workers, blocked, warnings, gaps, jobs, unreadable, notChecked }: ClusterCheck,
): void {
  const counts = [
    `${new Set(blocked.map(({ node }) => node)).size} blocked`,
    `${plural(new Set(gaps.map(({ workload }) => workload)).size, 'workload')} with a gap`,
    `${plural(jobs.length, 'job')} ended`,
  ]
  output.line(`Restarting ${plural(workers.length, 'worker')}, one at a time: ${counts.join(', ')}.`)
  if (unreadable.length > 0)
    output.line(`There may be more, because these could not be listed: ${unreadable.join(', ')}.`)
  output.section(
    ['BLOCKED', 'WHY'],
    blocked.map(({ node, message }) => [node, message]),
  )
  output.section(
    ['GAP', 'SERVICES', 'WHY', 'FIX'],
    gaps.map(({ workload, loses, services, cause, fix }) => [
      loses === 'Majority' ? `the majority of ${workload}` : workload,
      services.join(', ') || '-',
      cause,
      fix,
    ]),
  )
  output.section(
    ['ENDED', 'FIX'],
    jobs.map(({ job, fix }) => [job, fix]),
  )
  output.section(
    ['MAY WAIT', 'WHY'],
    warnings.map(({ node, message }) => [node, message]),
  )
  output.section(
    ['NOT CHECKED'],
    notChecked.map((what) => [what]),
  )
}
