import { resolve } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { processEnv } from '../../../config.ts'
import type { SyncCommand } from '../../../embedded-kubernetes/vkobe/syncer/main.ts'
import { defineCommand, stringOption } from '../../define-command.ts'
import { requireServerRuntime } from '../../host/listener-options.ts'
import { UserError, usageError } from '../../user-error.ts'

/**
 * The V8 flags for a process that runs only the syncer. The syncer is mostly idle, and each vkobe member runs one, so
 * memory matters more than speed. The flags turn off the optimizing compilers, also for the WebAssembly HTTP parser,
 * and keep the heap small. They are set in code because NODE_OPTIONS does not accept them.
 */
const SMALL_MEMORY = [
  '--no-turbofan',
  '--no-maglev',
  '--no-wasm-tier-up',
  '--no-wasm-dynamic-tiering',
  '--optimize-for-size',
]

/**
 * The V8 flags for a process that also runs the guest's API server. The server has to be fast under load, so the
 * WebAssembly optimizer, which costs little memory, stays on.
 */
const SERVER_MEMORY = ['--no-turbofan', '--no-maglev', '--optimize-for-size']

async function loadProgram(serverSettingsPath: string | undefined) {
  if (serverSettingsPath === undefined) {
    for (const flag of SMALL_MEMORY) setFlagsFromString(flag)
    const { isExplained, runSyncCommand } = await import('../../../embedded-kubernetes/vkobe/syncer/main.ts')
    return { isExplained, run: runSyncCommand }
  }
  const { isExplained, runGuestServer } = await import('../../../embedded-kubernetes/vkobe/server/main.ts')
  // The flags are set only after the server's modules are loaded, because changing a flag makes V8 discard the
  // precompiled code of Node.js's built-in modules.
  for (const flag of SERVER_MEMORY) setFlagsFromString(flag)
  const run = (command: SyncCommand, signal: AbortSignal) => runGuestServer({ ...command, serverSettingsPath }, signal)
  return { isExplained, run }
}

export const syncCommand = defineCommand({
  offline: true,
  details: [
    "Runs a guest cluster's pods on the host cluster. The operator starts it in the pod of each vkobe member",
    'and writes its settings. Logs go to stdout as JSON lines.',
  ].join('\n'),
  examples: [['kobe sync --settings settings.json', 'what the pod of a member runs']],
  options: [
    { flags: '--settings <path>', description: 'JSON file with the settings of the member', complete: 'file' },
    {
      flags: '--control-plane <path>',
      description: 'also run the embedded control plane, with the settings in this JSON file',
      complete: 'file',
    },
  ],
  async run(context, input) {
    requireServerRuntime('sync')
    const path = stringOption(input, 'settings')
    if (path === undefined) throw usageError('--settings is missing', 'name the file that the operator wrote')
    const serverPath = stringOption(input, 'controlPlane')
    const { isExplained, run } = await loadProgram(serverPath && resolve(context.cwd, serverPath))
    const { createOperatorLog } = await import('../../../operator/start/operator-log.ts')
    const { log } = createOperatorLog(context.env.logLevel)
    try {
      await run({ settingsPath: resolve(context.cwd, path), env: processEnv(), log }, context.signal)
    } catch (error) {
      throw isExplained(error) ? new UserError(error.message, { cause: error }) : error
    }
  },
})
