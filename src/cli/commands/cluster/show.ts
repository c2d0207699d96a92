import { defineCommand } from '../../define-command.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { printCluster } from '../../nodes/cluster-table.ts'

export const showClusterCommand = defineCommand({
  details: 'Values that cannot be read are shown as `-`.',
  examples: [
    ['kobe cluster show prod-1', 'state, groups, nodes'],
    ['kobe cluster show prod-1 -o wide', 'with its conditions'],
  ],
  args: [CLUSTER_ARGUMENT],
  async run(context, { args: [name = ''] }) {
    const { output } = context
    const cluster = await context.call('getCluster', { params: { name } })
    await output.result(cluster, () => printCluster(context, cluster))
  },
})
