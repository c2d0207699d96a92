import { resolve } from 'node:path'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { ConfigError, parseLogLevel, parsePort } from '../../../config.ts'
import {
  type CommandContext,
  type CommandInput,
  defineCommand,
  durationOption,
  flagOf,
  type StringOptionName,
  stringOption,
} from '../../define-command.ts'
import { LISTENER_OPTIONS, listenerOptions, requireServerRuntime } from '../../host/listener-options.ts'
import { POOL_CHOICE_OPTIONS, poolChoice } from '../../local-kobe/pool-choice.ts'
import type { Demo } from '../../local-kobe/screen.ts'
import { endWithStarter } from '../../local-kobe/starter.ts'
import type { UpOptions } from '../../local-kobe/up-options.ts'

export const upCommand = defineCommand({
  offline: true,
  details: [
    "Needs no existing cluster: the host API and the pool members are Kobe's embedded API servers. State is stored",
    'in ./.kobe and survives restarts. Ctrl-C stops everything.',
    '',
    'With --containers, Kobe allows pools whose pods really run, and creates the pool `containers` instead of ci-small. Their members',
    'keep running while Kobe is stopped, until `kobe down --purge`.',
    '',
    'When Kobe starts, it lists the leases that expired while it was stopped, and any unfinished node operations. On a',
    'terminal, it asks before it destroys the clusters of those leases or resumes those operations. Kobe also names any',
    'option that you gave last time and have now left out, such as --metrics-auth.',
    '',
    'If you press Ctrl-C on a terminal during a node operation, Kobe waits for the operation to end. A second Ctrl-C stops',
    'Kobe at once.',
    '',
    'With --detach, the command returns when Kobe is ready and leaves it running until `kobe down`. If Kobe is already running',
    'in the state directory, the command waits until the running Kobe is ready, changes nothing, and names the options that',
    'it could not apply. If the start fails or the command is interrupted, no process is left.',
  ].join('\n'),
  examples: [
    ['kobe up', 'state in ./.kobe, ports 7080 and 7443'],
    ['kobe up --detach', 'in the background, for a script'],
    ['kobe up --memory', 'discard all state on exit'],
    ['kobe up --http-port 8080 --https-port 8443 --state-dir /var/tmp/kobe', 'elsewhere'],
  ],
  options: [
    { flags: '-d, --detach', description: 'run in the background, and return when Kobe is ready' },
    { flags: '--memory', description: 'keep clusters in memory and discard all state on exit' },
    { flags: '--state-dir <path>', description: 'state directory (default: KOBE_STATE_DIR, else ./.kobe)' },
    ...LISTENER_OPTIONS,
    { flags: '--https-port <port>', description: 'HTTPS port (default: 7443; 0 picks a free one)' },
    {
      flags: '--http-port <port>',
      description: 'plain HTTP port, loopback only (default: 7080; 0 picks a free one)',
    },
    { flags: '--host-port <port>', description: 'port of the host API (default: a free one, reused on restart)' },
    { flags: '--host-kubeconfig <path>', description: 'use this API server as the host instead of an embedded one' },
    {
      flags: '--keep-expired <duration>',
      description: 'keep the leases that expired while Kobe was stopped, for this long',
    },
    { flags: '--cancel-operations', description: 'cancel unfinished node operations instead of resuming them' },
    { flags: '--no-pool', description: 'do not create the default pool ci-small' },
    ...POOL_CHOICE_OPTIONS,
    {
      flags: '--strict-by-default',
      description: 'make the pool of --pool-file strict unless the file sets `strict`, as the GitHub Action does',
      hidden: true,
    },
    {
      flags: '--simulate-nodes <count>',
      description: 'simulate nodes and workloads on the host API, to try node operations (default: none)',
    },
    {
      flags: '--demo <what>',
      description:
        '`nodes`: add a managed cluster with simulated nodes and workloads, to try node operations; `node-pools`: add two pools of simulated nodes, to try `kobe node retire`',
    },
    { flags: '--log-level <level>', description: 'debug, info, warn or error (default: KOBE_LOG_LEVEL, else info)' },
  ],
  async run(context, given) {
    requireServerRuntime('up')
    const input =
      context.ask === undefined
        ? given
        : await (await import('./questions.ts')).askBeforeStart(context, given, upOptions(context, given))
    const options = upOptions(context, input)
    if (input.options.detach === true) {
      const { runDetached } = await import('../../local-kobe/detach.ts')
      return await runDetached(options, foregroundFlags(input), context)
    }
    endWithStarter(options.stateDir)
    const { runUp } = await import('./up.ts')
    await runUp(options, context)
    return undefined
  },
})

/**
 * Rebuilds the command-line flags for the background process of `kobe up --detach`. `--detach`, `--output` and
 * `--quiet` are left out, because they concern only this process.
 */
function foregroundFlags({ options: { detach, output, quiet, ...options } }: CommandInput): string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    if (value === false) return [flagOf(name).replace('--', '--no-')]
    if (name === 'pool') return []
    return [value === true ? flagOf(name) : `${flagOf(name)}=${value}`]
  })
}

export function upOptions(context: CommandContext, input: CommandInput) {
  const port = (name: StringOptionName, flag: string) => {
    const text = stringOption(input, name)
    return text === undefined ? {} : { [name]: parsePort(text, flag) }
  }
  const level = stringOption(input, 'logLevel')
  const hostKubeconfig = stringOption(input, 'hostKubeconfig')
  const simulateNodes = stringOption(input, 'simulateNodes')
  const demo = stringOption(input, 'demo')
  const keepExpiredMs = durationOption(input, 'keepExpired')
  return {
    stateDir: resolve(context.cwd, stringOption(input, 'stateDir') ?? context.env.stateDir),
    memory: input.options.memory === true,
    ...listenerOptions(context, input),
    cancelOperations: input.options.cancelOperations === true,
    firstPool: input.options.pool !== false,
    ...poolChoice(context, input),
    ...(input.options.strictByDefault && { strictByDefault: true as const }),
    namespace: context.env.namespace,
    logLevel: level === undefined ? context.env.logLevel : parseLogLevel(level, '--log-level'),
    ...omitUndefined<Pick<UpOptions, 'syncImage' | 'keepExpiredMs'>>({
      syncImage: context.env.syncImage,
      keepExpiredMs,
    }),
    ...(hostKubeconfig === undefined ? {} : { hostKubeconfig: resolve(context.cwd, hostKubeconfig) }),
    ...(simulateNodes === undefined ? {} : { simulateNodes: parseNodeCount(simulateNodes) }),
    ...(demo === undefined ? {} : { demo: parseDemo(demo, simulateNodes) }),
    ...port('httpsPort', '--https-port'),
    ...port('httpPort', '--http-port'),
    ...port('hostPort', '--host-port'),
  }
}

function parseDemo(text: string, simulateNodes: string | undefined): Demo {
  if (simulateNodes !== undefined) throw new ConfigError('--demo brings its own nodes: leave out --simulate-nodes')
  if (text === 'nodes' || text === 'node-pools') return text
  throw new ConfigError(`--demo ${text}: there are only \`nodes\` and \`node-pools\``)
}

const MAX_NODES = 500

function parseNodeCount(text: string): number {
  const count = Number(text)
  if (/^\d+$/.test(text) && count <= MAX_NODES) return count
  throw new ConfigError(`--simulate-nodes ${text} is not a number of nodes; use a whole number from 0 to ${MAX_NODES}`)
}
