import { defineCommand } from '../../define-command.ts'
import { YES_OPTION } from '../../terminal/choose.ts'
import { FILE_OPTION, KUBECONFIG_OPTIONS } from './kubeconfig-options.ts'

export const approveCommand = defineCommand({
  details: [
    'Shows what the clusters of a file with waves know of its command, asks, and stores your name and reason. With --context,',
    'it lets a wave that has `approval: true` begin. Without it, it lifts the rejection of the command, and sets aside the',
    'nodes that caused it, or accepts a file that is less strict than the unfinished round. It needs no running Kobe.',
  ].join('\n'),
  examples: [
    ['kobe node approve --file os-updates.yaml --context prod --reason CHG-4711', 'let the wave of prod begin'],
    ['kobe node approve --file os-updates.yaml --reason "the disk had failed"', 'lift a rejection'],
  ],
  offline: true,
  options: [
    { ...FILE_OPTION, description: 'the file of `kobe node maintain` whose round you approve' },
    ...KUBECONFIG_OPTIONS.map((option) =>
      option.flags.startsWith('--context') ? { ...option, description: 'a cluster of the wave to approve' } : option,
    ),
    { flags: '--reason <text>', description: 'why you approve, such as a ticket; shown in the history' },
    { ...YES_OPTION, description: 'do not ask; required without a terminal' },
  ],
  // The import is lazy because the module pulls in the controllers, which most commands do not need.
  run: async (context, input) => await (await import('./run/approve-round.ts')).approveRound(context, input),
})
