import { resolve } from 'node:path'
import { defineCommand, stringOption } from '../define-command.ts'
import { requireServerRuntime } from '../listener-options.ts'

export const downCommand = defineCommand({
  offline: true,
  details: 'Also stops processes left over from a crash. Keeps the state unless you pass --purge.',
  examples: [
    ['kobe down', 'stop and keep the state'],
    ['kobe down --purge', 'stop and delete the state'],
  ],
  options: [
    { flags: '--state-dir <path>', description: 'state directory (default: KOBE_STATE_DIR, else ./.kobe)' },
    { flags: '--purge', description: 'also delete the state, including all clusters, leases and keys' },
  ],
  async run(context, input) {
    requireServerRuntime('down')
    const { runDown } = await import('../../up/down.ts')
    const stateDir = resolve(context.cwd, stringOption(input, 'stateDir') ?? context.env.stateDir)
    await runDown({ stateDir, purge: input.options['purge'] === true }, context.output)
  },
})
