/** Implements `kobe node check`, which connects to a cluster and prints what restarting its workers would do. */

import { plural } from '../../../../base/plural.ts'
import { checkWorkers } from '../../../../controllers/cluster/check-cluster.ts'
import { NODE_GROUPS } from '../../../../core/maintain/record/run-objects.ts'
import { acceptFindings, type ClusterCheck } from '../../../../core/nodes/preview/cluster-check.ts'
import type { RolloutRequest } from '../../../../core/nodes/state/cluster-insight.ts'
import type { CommandContext } from '../../../define-command.ts'
import { clusterError, connectUserCluster, describeCluster } from '../../../host/user-cluster.ts'
import { type FindingRow, printGrouped } from '../../../nodes/grouped-section.ts'
import { EXIT, type ExitCode, usageError } from '../../../user-error.ts'
import type { ClusterChoice } from '../kubeconfig-options.ts'
import { noteRun } from '../run/run-status.ts'

const NEEDED_RIGHTS = 'use an account that may list nodes, pods, poddisruptionbudgets and daemonsets in all namespaces'

const MAX_WAITING_NODES = 11

export async function checkNodes(
  context: CommandContext,
  choice: ClusterChoice,
  accept: readonly string[],
  { groups = ['workers'], selector }: Pick<RolloutRequest, 'groups' | 'selector'> = {},
): Promise<ExitCode> {
  const unknown = groups.find((group) => !NODE_GROUPS.some(({ name }) => name === group))
  if (unknown !== undefined) throw usageError(`there is no group ${unknown}`, 'use --group workers or --group control')
  const { output, signal } = context
  const cluster = connectUserCluster(context, choice)
  await noteRun(context, cluster)
  const found = await checkWorkers(
    cluster.client,
    cluster.clock,
    { groups, selector },
    (text) => context.quiet || output.note(text),
  )
    .catch((cause: unknown) => {
      signal.throwIfAborted()
      throw clusterError(cluster, cause, NEEDED_RIGHTS)
    })
    .finally(cluster.client.close)
  if (found.mismatch !== undefined) throw usageError(found.mismatch, 'correct the selector')
  const { unmatched, ...check } = acceptFindings(found, accept)
  for (const name of unmatched) output.note(`kobe: --accept ${name} matches no finding`)
  await output.result({ context: cluster.context, server: cluster.server, ...check }, () => {
    output.line(describeCluster(cluster))
    print(context, check, groups.includes('control') ? 'node' : 'worker')
  })
  const { workers, blocked, warnings, gaps, jobs, unreadable } = check
  if (blocked.length > 0) return EXIT.faulty
  return [warnings, gaps, jobs, unreadable].some(({ length }) => length > 0) || workers.length === 0
    ? EXIT.doubtful
    : EXIT.ok
}

function print(
  context: CommandContext,
  { workers, blocked, warnings, gaps, jobs, unreadable, addOns, accepted, notChecked }: ClusterCheck,
  noun: string,
): void {
  const { output } = context
  const byNode = (findings: ClusterCheck['blocked']): FindingRow[] =>
    findings.map(({ node, reason, message }) => ({ group: reason, cells: [node, message] }))
  const counts = [
    `${new Set(blocked.map(({ node }) => node)).size} blocked`,
    `${plural(new Set(gaps.map(({ workload }) => workload)).size, 'workload')} with a gap`,
    `${plural(jobs.length, 'job')} ended`,
  ]
  output.line(`Restarting ${plural(workers.length, noun)}, one at a time: ${counts.join(', ')}.`)
  if (unreadable.length > 0)
    output.line(`There may be more, because these could not be listed: ${unreadable.join(', ')}.`)
  printGrouped(context, ['BLOCKED', 'WHY'], byNode(blocked))
  printGrouped(
    context,
    ['GAP', 'SERVICES', 'WHY', 'FIX'],
    gaps.map(({ workload, loses, services, cause, fix }) => ({
      group: `${cause}: ${fix}`,
      cells: [loses === 'Majority' ? `the majority of ${workload}` : workload, services.join(', ') || '-', cause, fix],
    })),
  )
  printGrouped(
    context,
    ['ENDED', 'FIX'],
    jobs.map(({ job, fix }) => ({ group: fix, cells: [job, fix] })),
  )
  printGrouped(context, ['MAY WAIT', 'WHY'], byNode(warnings), MAX_WAITING_NODES)
  output.section(
    ['ADD-ON WITH A GAP', 'WHY'],
    addOns.map(({ workload, cause }) => [workload, cause]),
  )
  output.section(
    ['ACCEPTED'],
    accepted.map((name) => [name]),
  )
  output.section(
    ['NOT CHECKED'],
    notChecked.map((what) => [what]),
  )
}
