import { defineCommand, listOption } from '../../../define-command.ts'
import { SELECTOR_OPTIONS, scopeOf } from '../../../nodes/rollout-options.ts'
import { clusterChoice, KUBECONFIG_OPTIONS } from '../kubeconfig-options.ts'

export const checkNodesCommand = defineCommand({
  details: [
    'Says what restarting every worker would do at default settings: which nodes are blocked, which workloads get a gap,',
    'which Jobs end, and the change that fixes each. Needs no running Kobe and no registration. It only lists objects: it',
    'reads no Secret and tries no eviction. Exits with 13 if a node is blocked, and with 14 for a gap, an ended Job, a drain',
    'that may wait, a kind that it may not list, or a cluster without workers.',
  ].join('\n'),
  examples: [
    ['kobe node check', 'check the cluster of the current context'],
    ['kobe node check --context prod --accept default/admin', 'accept the downtime of one workload'],
    ['kobe node check --label pool=old', 'check the nodes of one pool'],
    ['kobe node check --kubeconfig prod.yaml -o json', 'print the findings as JSON'],
  ],
  offline: true,
  options: [
    ...KUBECONFIG_OPTIONS,
    { flags: '--group <name>', description: 'workers (the default) or control; may be repeated', repeatable: true },
    ...SELECTOR_OPTIONS,
    {
      flags: '--accept <name>',
      description:
        'accept the findings about this workload or Job (namespace/name), node or unreadable kind; may be repeated',
      repeatable: true,
    },
  ],
  async run(context, input) {
    const choice = clusterChoice(context, input)
    // The import is lazy because the module pulls in the planner and a Kubernetes client, which most commands do not need.
    const { checkNodes } = await import('./check-nodes.ts')
    return await checkNodes(context, choice, listOption(input, 'accept'), scopeOf(input))
  },
})
