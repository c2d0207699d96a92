import { defineCommand } from '../../define-command.ts'
import { printClusters } from '../../nodes/cluster-table.ts'

export const listClustersCommand = defineCommand({
  examples: [
    ['kobe cluster list', 'all of them'],
    ['kobe cluster list -o wide', 'with providers and last errors'],
  ],
  async run(context) {
    const { output, call } = context
    await output.result(await call('listClusters', {}), ({ clusters }) => {
      if (clusters.length > 0) printClusters(context, clusters)
      else output.note('No clusters that you may see. `kobe cluster create --help` explains how to register one.')
    })
  },
})
