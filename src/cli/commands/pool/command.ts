import { defineCommand } from '../../define-command.ts'
import { pauseCommand, restartCommand, resumeCommand, undoCommand } from './change.ts'
import { diffCommand } from './diff.ts'
import { explainPoolCommand, listCommand, planPoolCommand, waitPoolCommand } from './inspect.ts'
import { historyCommand, statusCommand } from './status.ts'
import { usageCommand } from './usage.ts'

export const poolCommand = defineCommand({
  details:
    "Each change of a pool's template is a revision. Kobe replaces idle members with it a few at a time, and never a leased one.",
  examples: [
    ['kobe pool diff -f pool.yaml', 'whether this edit would replace members'],
    ['kobe pool status ci-small --wait', 'follow the upgrade, and fail if it does'],
    ['kobe pool undo ci-small', 'go back to the last revision that worked'],
  ],
  subcommands: [
    { name: 'list', summary: 'List the pools available to you', load: async () => listCommand },
    { name: 'diff', summary: 'Show whether applying a file would replace members', load: async () => diffCommand },
    { name: 'status', summary: 'Show or follow the upgrade of a pool', load: async () => statusCommand },
    { name: 'history', summary: 'List the revisions of a pool', load: async () => historyCommand },
    { name: 'undo', summary: 'Pin a pool to an earlier revision', load: async () => undoCommand },
    {
      name: 'pause',
      summary: 'Keep jobs on the revision that served before the upgrade',
      load: async () => pauseCommand,
    },
    { name: 'resume', summary: 'End the pause of a pool', load: async () => resumeCommand },
    {
      name: 'restart',
      summary: 'Replace the members with new ones of the same template',
      load: async () => restartCommand,
    },
    { name: 'explain', summary: 'Explain the state and the usage of a pool', load: async () => explainPoolCommand },
    { name: 'usage', summary: 'Show the hours for which teams have held clusters', load: async () => usageCommand },
    { name: 'plan', summary: "Show the operator's next steps for a pool", load: async () => planPoolCommand },
    {
      name: 'wait',
      summary: 'Wait until a pool is healthy, has free members or is empty',
      load: async () => waitPoolCommand,
    },
  ],
})
