import { defineCommand } from '../../define-command.ts'
import { editCommand, removeCommand, setCommand } from './change-target.ts'
import { currentCommand, listTargetsCommand, useCommand, viewCommand } from './choose-target.ts'
import { exportCommand, importCommand } from './copy-targets.ts'

export const configCommand = defineCommand({
  offline: true,
  details: [
    'User targets are stored in <config>/kobe/config.json, where <config> is XDG_CONFIG_HOME or ~/.config. Project',
    'targets are stored in .kobe.toml, in the current directory or a parent, and replace user targets of the same',
    'name.',
    'To switch for one shell only: `export KOBE_TARGET=<name>`.',
  ].join('\n'),
  examples: [
    ['kobe config set ci --endpoint https://kobe.example.com --token-file ./token --global', 'add a target'],
    ['kobe config use ci', 'make it the default'],
    ['kobe config list', 'list the targets'],
  ],
  subcommands: [
    { name: 'list', summary: 'List the targets', load: async () => listTargetsCommand },
    { name: 'current', summary: 'Print the current target', load: async () => currentCommand },
    { name: 'use', summary: 'Set the current target', load: async () => useCommand },
    { name: 'set', summary: 'Create or update a target', load: async () => setCommand },
    { name: 'remove', summary: 'Remove a target', load: async () => removeCommand },
    { name: 'view', summary: 'Print all targets, without their tokens', load: async () => viewCommand },
    { name: 'export', summary: 'Write your targets, tokens included, to a file', load: async () => exportCommand },
    { name: 'import', summary: 'Import targets from a file', load: async () => importCommand },
    { name: 'edit', summary: 'Open your config file in an editor', load: async () => editCommand },
  ],
})
