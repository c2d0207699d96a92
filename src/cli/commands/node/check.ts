import { resolve } from 'node:path'
import { defineCommand, stringOption } from '../../define-command.ts'
import { usageError } from '../../user-error.ts'

export const checkNodesCommand = defineCommand({
  details: [
    'Says what restarting every worker would do at default settings: which nodes are blocked, which workloads get a gap,',
    'which Jobs end, and the change that mends each. Needs no running Kobe and no registration. It only lists objects: it',
    'reads no Secret and tries no eviction. Exits with 13 if a node is blocked, and with 14 for a gap, an ended Job, a drain',
    'that may wait, a kind that it may not list, or a cluster without workers.',
  ].join('\n'),
  examples: [
    ['kobe node check --kubeconfig prod.yaml', 'check the cluster of the current context'],
    ['kobe node check --kubeconfig prod.yaml -o json', 'print the findings as JSON'],
  ],
  offline: true,
  options: [
    { flags: '--kubeconfig <file>', description: 'kubeconfig of the cluster; it may use a plugin', complete: 'file' },
  ],
  async run(context, input) {
    const path = stringOption(input, 'kubeconfig')
    if (path === undefined) throw usageError('--kubeconfig is required', 'name the kubeconfig of the cluster to check')
    // It contains the planner and a Kubernetes client, which other commands should not have to load.
    const { checkNodes } = await import('../../operator/check-nodes.ts')
    return await checkNodes(context, [resolve(context.cwd, path)])
  },
})
