import { defineCommand } from '../../define-command.ts'
import { createClusterCommand } from './create.ts'
import { deleteClusterCommand } from './delete.ts'
import { listClustersCommand } from './list.ts'
import { destroyCommand, startCommand, stopCommand } from './power.ts'
import { scaleCommand } from './scale.ts'
import { setSettingsCommand } from './set.ts'
import { showClusterCommand } from './show.ts'
import { upgradeCommand } from './upgrade.ts'

export const clusterCommand = defineCommand({
  details: [
    'Managed clusters are long-lived clusters whose nodes Kobe restarts and updates. Leased clusters come from',
    'pools; `kobe pools` shows those.',
  ].join('\n'),
  examples: [
    ['kobe cluster list', 'list the clusters available to you'],
    ['kobe cluster show prod-1', 'its groups and nodes'],
    ['kobe cluster set prod-1 --group workers --offering large', 'set the machine size for the next rollout'],
  ],
  subcommands: [
    { name: 'list', summary: 'List the managed clusters', load: async () => listClustersCommand },
    { name: 'show', summary: 'Show a cluster with its groups and nodes', load: async () => showClusterCommand },
    {
      name: 'set',
      summary: 'Store node group settings or a new kubeconfig',
      load: async () => setSettingsCommand,
    },
    { name: 'create', summary: 'Register an existing cluster', load: async () => createClusterCommand },
    { name: 'scale', summary: 'Add or remove workers', load: async () => scaleCommand },
    { name: 'upgrade', summary: 'Upgrade Kubernetes, node by node', load: async () => upgradeCommand },
    { name: 'delete', summary: 'Unregister a cluster and leave it running', load: async () => deleteClusterCommand },
    { name: 'start', summary: 'Start all machines of a cluster', load: async () => startCommand },
    { name: 'stop', summary: 'Stop all machines of a cluster', load: async () => stopCommand },
    { name: 'destroy', summary: 'Destroy a cluster and its machines', load: async () => destroyCommand },
  ],
})
