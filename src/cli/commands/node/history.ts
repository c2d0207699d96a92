import { defineCommand } from '../../define-command.ts'
import { FILE_OPTION, KUBECONFIG_OPTIONS } from './kubeconfig-options.ts'

export const historyCommand = defineCommand({
  details: [
    'Lists the runs of `kobe node maintain` and `retire` that have ended in a cluster, and says since when that list is',
    'complete. With --node or -o wide, it has a row for each node. It needs no running Kobe.',
  ].join('\n'),
  examples: [
    ['kobe node history --context prod', 'all runs, the latest last'],
    [
      'kobe node history --context prod --change os-updates --since 31d -o wide',
      'which node got the updates, and when',
    ],
    ['kobe node history --context prod -o json', 'everything, for an auditor'],
  ],
  offline: true,
  options: [
    ...KUBECONFIG_OPTIONS,
    FILE_OPTION,
    { flags: '--change <name>', description: 'only the runs of this change' },
    { flags: '--node <name>', description: 'only what became of this node; may be repeated', repeatable: true },
    { flags: '--since <duration>', description: 'only the runs that have ended within this time, such as 31d' },
  ],
  // The import is lazy because the module pulls in a Kubernetes client, which most commands do not need.
  run: async (context, input) =>
    input.options.file
      ? await (await import('./run/every-cluster.ts')).historyOfFile(context, input)
      : await (await import('./run/run-history.ts')).showHistory(context, input),
})
