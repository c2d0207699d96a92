import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type CommandContext, defineCommand, stringOption } from '../../define-command.ts'
import { aboutCluster } from '../../nodes/about-cluster.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import type { ClusterView } from '../../nodes/cluster-table.ts'
import { EXIT, UserError } from '../../user-error.ts'

export const freezeCommand = defineCommand({
  details: [
    'Nodes in progress finish; nothing new starts until `kobe node unfreeze`. It applies to every operation on the',
    'cluster, and holds the later waves of its fleet.',
  ].join('\n'),
  examples: [['kobe node freeze prod-1 --reason "latency is up"', 'pause, and tell others why']],
  args: [CLUSTER_ARGUMENT],
  options: [{ flags: '--reason <text>', description: 'shown in the status (default: who requested it)' }],
  async run(context, input) {
    const [name = ''] = input.args
    const api = await context.api()
    const body = omitUndefined<{ reason?: string }>({ reason: stringOption(input, 'reason') })
    const cluster = await aboutCluster(
      name,
      api.call('freezeCluster', { params: { name }, body }, { signal: context.signal }),
    )
    const pausing = cluster.operation ? `; ${cluster.operation.name} pauses after the nodes in progress` : ''
    return await report(context, cluster, `${name} is frozen (${cluster.frozen})${pausing}`)
  },
})

export const unfreezeCommand = defineCommand({
  details: [
    'Deletes every freeze object of the cluster, including one that Kobe created after a failure. A frozen operation',
    'continues where it stopped. spec.policy.freeze must be removed from the ManagedCluster instead.',
  ].join('\n'),
  examples: [['kobe node unfreeze prod-1', 'resume']],
  args: [CLUSTER_ARGUMENT],
  async run(context, { args: [name = ''] }) {
    const api = await context.api()
    const cluster = await aboutCluster(
      name,
      api.call('unfreezeCluster', { params: { name } }, { signal: context.signal }),
    )
    if (cluster.frozen !== undefined) {
      const fix = 'it was frozen again, or a finalizer keeps a freeze ConfigMap: `kobe cluster show` tells the reason'
      throw new UserError(`${name} is still frozen`, { why: cluster.frozen, fix })
    }
    return await report(
      context,
      cluster,
      `${name} is not frozen${cluster.operation ? `; ${cluster.operation.name} continues` : ''}`,
    )
  },
})

async function report({ output, format }: CommandContext, cluster: ClusterView, line: string): Promise<number> {
  if (format === 'json' || format === 'yaml') await output.data(cluster, format)
  else output.line(line)
  return EXIT.ok
}
