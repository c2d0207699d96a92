import { defineCommand } from '../../../define-command.ts'
import { KUBECONFIG_OPTIONS } from '../kubeconfig-options.ts'
import { optionsOf } from '../maintain/maintain-options.ts'

export const retireCommand = defineCommand({
  details: [
    'Moves all pods off the chosen workers, and leaves them cordoned. One pod moves first; if it fails on its new node, the',
    'chosen workers return to service. An optional command runs for each node once its workloads are Ready elsewhere, and may',
    'delete the machine. It needs only your kubeconfig, and installs nothing in the cluster.',
  ].join('\n'),
  examples: [
    ['kobe node retire --label pool=old', 'empty a node pool, so that you can delete it'],
    ["kobe node retire --label pool=old --healthy-if './p99-below 300ms'", 'go back if the service suffers'],
    [
      'kobe node retire --label image=v1 --replace -- aws ec2 terminate-instances --instance-ids {machine}',
      'replace the machines of a scaling group',
    ],
    ['kobe node retire --resume', 'continue after a failure'],
    ['kobe node retire --abort --label pool=old', 'return the pool to service, also after a success'],
  ],
  offline: true,
  args: [
    { name: 'command', description: 'program and arguments to run for each emptied node', required: false, rest: true },
  ],
  options: [...KUBECONFIG_OPTIONS, ...optionsOf('retire')],
  async run(context, input) {
    // The import is lazy because the module pulls in the controllers, which most commands do not need.
    const { retire } = await import('../maintain/maintain.ts')
    return await retire(context, input)
  },
})
