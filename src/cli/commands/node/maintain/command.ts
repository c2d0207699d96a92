import { defineCommand } from '../../../define-command.ts'
import { KUBECONFIG_OPTIONS } from '../kubeconfig-options.ts'
import { optionsOf } from './maintain-options.ts'

export const maintainCommand = defineCommand({
  details: [
    'Drains each worker, runs your command for it on this machine, and uncordons it when it is back. It stops if pods fail on a',
    "changed node. In your command, {node} stands for the node's name, and {address} for its IP address. It needs only your",
    'kubeconfig, and installs nothing in the cluster.',
  ].join('\n'),
  examples: [
    [
      'kobe node maintain --context prod -- ansible-playbook -i hosts.ini patch.yml --limit {node}',
      'patch every worker',
    ],
    ['kobe node maintain --reboots -- ssh root@{address} reboot', 'reboot every worker'],
    ["kobe node maintain --healthy-if './p99-below 300ms' -- ./patch.sh {node}", 'stop if the service suffers'],
    ['kobe node maintain --zone a --dry-run', 'show the plan for one zone'],
    ['kobe node maintain --resume -- ./patch.sh {node}', 'continue after a failure'],
    [
      "kobe node maintain --change updates --scheduled --yes --window '03:00-06:00 UTC' -- ./patch.sh {node}",
      'every night',
    ],
    ['kobe node maintain --file os-updates.yaml --yes', 'take a change through several clusters'],
    ['kobe node maintain --abort', 'give up the unfinished run'],
  ],
  offline: true,
  args: [{ name: 'command', description: 'program and arguments to run for each node', required: false, rest: true }],
  options: [...KUBECONFIG_OPTIONS, ...optionsOf('maintain')],
  async run(context, input) {
    // The import is lazy because the module pulls in the controllers, which most commands do not need.
    const { maintain } = await import('./maintain-file.ts')
    return await maintain(context, input)
  },
})
