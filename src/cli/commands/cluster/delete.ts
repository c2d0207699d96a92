import { defineCommand } from '../../define-command.ts'
import { aboutCluster } from '../../nodes/about-cluster.ts'
import { CLUSTER_ARGUMENT } from '../../nodes/cluster-argument.ts'
import { EXIT } from '../../user-error.ts'

export const deleteClusterCommand = defineCommand({
  details: [
    'Deletes the registration, with its settings and the credentials uploaded with it. The cluster keeps running;',
    '`kobe cluster destroy` terminates its machines. Refused while an operation holds the cluster.',
  ].join('\n'),
  examples: [['kobe cluster delete prod-1', 'stop managing it']],
  args: [CLUSTER_ARGUMENT],
  async run(context, { args: [name = ''] }) {
    const { output, format, signal } = context
    const api = await context.api()
    const cluster = await aboutCluster(name, api.call('deleteCluster', { params: { name } }, { signal }))
    if (format === 'json' || format === 'yaml') await output.data(cluster, format)
    else output.line(`${name} is unregistered; its nodes and machines were not touched`)
    return EXIT.ok
  },
})
