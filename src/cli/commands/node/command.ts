import { type CommandEntry, defineCommand } from '../../define-command.ts'
import { approveCommand } from './approve.ts'
import { cancelCommand } from './cancel.ts'
import { checkNodesCommand } from './check/command.ts'
import { drillCommand, powerCommand } from './drill/command.ts'
import { explainOperationCommand } from './explain.ts'
import { freezeCommand, unfreezeCommand } from './freeze.ts'
import { historyCommand } from './history.ts'
import { maintainCommand } from './maintain/command.ts'
import { planRolloutCommand } from './plan.ts'
import { reportCommand } from './report/command.ts'
import { retireCommand } from './retire/command.ts'
import { rolloutCommand } from './rollout/command.ts'
import { rotateCommand } from './rotate.ts'
import { nodeStatusCommand } from './status/command.ts'

const inSection = (section: string, entries: readonly CommandEntry[]): CommandEntry[] =>
  entries.map((entry) => ({ ...entry, section }))

export const nodeCommand = defineCommand({
  details: [
    'Patches, restarts or replaces the nodes of a cluster a few at a time. Kobe drains each node, changes it, and checks that pods',
    'run on it. If they do not, it stops, so that a bad change does not spread. One operation holds a cluster at a time.',
  ].join('\n'),
  examples: [
    ['kobe node check', 'ask what a restart would do to the cluster of your kubeconfig'],
    ['kobe node maintain -- ssh {node} ./patch.sh', 'drain and patch one worker after the other'],
    ['kobe node plan prod-1', 'which nodes, in which order, what blocks, how long'],
    ['kobe node rollout prod-1 --group workers --offering large --max-unavailable 2', 'run the rollout and follow it'],
    ['kobe node status prod-1 --follow', 'follow the running operation'],
  ],
  subcommands: [
    ...inSection('Commands that need only a kubeconfig', [
      {
        name: 'check',
        summary: 'Show what a restart of the nodes would do',
        load: async () => checkNodesCommand,
      },
      {
        name: 'maintain',
        summary: 'Drain each node and run your command for it',
        load: async () => maintainCommand,
      },
      {
        name: 'retire',
        summary: 'Empty or replace a node pool',
        load: async () => retireCommand,
      },
      {
        name: 'approve',
        summary: 'Approve a wave, or lift the rejection of a command',
        load: async () => approveCommand,
      },
      { name: 'history', summary: 'List the runs that have ended in a cluster', load: async () => historyCommand },
      {
        name: 'drill',
        summary: 'Test whether an application survives a rolling restart of nodes',
        load: async () => drillCommand,
      },
      {
        name: 'power',
        summary: 'Stop, start or restart a worker of a cluster of --nodes',
        load: async () => powerCommand,
      },
    ]),
    ...inSection('Commands for a managed cluster, or with --context for a run', [
      { name: 'freeze', summary: 'Pause all node changes of a cluster', load: async () => freezeCommand },
      { name: 'unfreeze', summary: 'Resume the node changes of a frozen cluster', load: async () => unfreezeCommand },
      {
        name: 'cancel',
        summary: 'Cancel an operation once its nodes in progress finish',
        load: async () => cancelCommand,
      },
      { name: 'status', summary: 'Show or follow node operations', load: async () => nodeStatusCommand },
    ]),
    ...inSection('Commands for a managed cluster of a running Kobe', [
      { name: 'plan', summary: 'Show what a rollout would do now', load: async () => planRolloutCommand },
      { name: 'rollout', summary: 'Apply settings to the nodes, or restart them', load: async () => rolloutCommand },
      {
        name: 'rotate',
        summary: 'Replace the nodes with new machines, for example for a new image',
        load: async () => rotateCommand,
      },
      {
        name: 'explain',
        summary: 'Explain what an operation is doing or waiting for',
        load: async () => explainOperationCommand,
      },
      { name: 'report', summary: 'Print the timeline of an operation as Markdown', load: async () => reportCommand },
    ]),
  ],
})
