import { defineCommand } from '../../define-command.ts'
import { EXIT } from '../../user-error.ts'
import { COMPLETION_SCRIPTS, SHELLS } from './scripts.ts'

export const completionCommand = defineCommand({
  offline: true,
  details: [
    'Completes commands, options, pools, leases and targets. `kubectl kobe <tab>` works when',
    '`kubectl_complete-kobe` is on the PATH.',
  ].join('\n'),
  examples: [
    ['kobe completion bash > /etc/bash_completion.d/kobe', 'bash, for all users'],
    ['kobe completion zsh > ~/.zfunc/_kobe', 'zsh, where ~/.zfunc is in fpath'],
    ['kobe completion fish > ~/.config/fish/completions/kobe.fish', 'fish'],
  ],
  args: [{ name: 'shell', description: 'which shell', required: true, choices: SHELLS }],
  async run({ output }, { args: [name] }) {
    const shell = SHELLS.find((known) => known === name)
    if (shell === undefined) return EXIT.usage
    output.file(COMPLETION_SCRIPTS[shell])
    return EXIT.ok
  },
})
