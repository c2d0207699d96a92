/** Defines `kobe config set`, `remove` and `edit`, which change the targets (named endpoints) in a config file. */

import { spawn } from 'node:child_process'
import { resolve } from 'node:path'
import { globalConfigPath, readGlobalConfig, type TargetConfig } from '../../../client/config-files.ts'
import { parseToken, readUserFile } from '../../../client/user-file.ts'
import { type CommandContext, type CommandInput, defineCommand, stringOption } from '../../define-command.ts'
import { EXIT, usageError } from '../../user-error.ts'
import {
  readProjectConfig,
  readUserConfig,
  type StoredConfig,
  writeProjectConfig,
  writeUserConfig,
} from './config-store.ts'

const GLOBAL = { flags: '--global', description: "use your user config instead of the project's .kobe.toml" }

export const setCommand = defineCommand({
  offline: true,
  details: [
    'Writes to the nearest .kobe.toml, or with --global to your user config; a new file gets mode 0600. Options you omit keep',
    'their values. Keep files that contain a token out of version control.',
  ].join('\n'),
  examples: [
    ['kobe config set ci --endpoint https://kobe.example.com --token-file ./token --global', 'for yourself'],
    ['kobe config set local --endpoint http://127.0.0.1:7080 --auth none', 'without a token'],
  ],
  args: [{ name: 'target', description: 'name of the target', required: true, complete: 'target' }],
  options: [
    { flags: '--endpoint <url>', description: 'base URL of the Kobe API; required for a new target' },
    {
      flags: '--auth <method>',
      description: 'authentication method (default: token, if one is set)',
      choices: ['none', 'token', 'oidc', 'ssh'],
    },
    { flags: '--token-file <path>', description: 'read the token from this file', complete: 'file' },
    { flags: '--token <token>', description: 'the token itself; visible in the process list' },
    { flags: '--ca <path>', description: 'PEM file with the CA of an https endpoint', complete: 'file' },
    GLOBAL,
  ],
  async run(context, input) {
    const name = input.args[0] ?? ''
    const path = await changeTargets(context, input, (targets) => ({
      ...targets,
      [name]: targetOf(context, input, targets[name]),
    }))
    context.output.line(`${name} saved to ${path}`)
  },
})

async function changeTargets(
  context: CommandContext,
  input: CommandInput,
  change: (targets: StoredConfig['targets']) => StoredConfig['targets'],
): Promise<string> {
  if (input.options.global === true) {
    const config = readUserConfig(context)
    return writeUserConfig(context, { ...config, targets: change(config.targets) })
  }
  const config = await readProjectConfig(context)
  return await writeProjectConfig(context, { ...config, targets: change(config.targets) })
}

function targetOf(context: CommandContext, input: CommandInput, before: TargetConfig | undefined): TargetConfig {
  const endpoint = endpointOf(input, before)
  // The stored token is kept only if the endpoint stays the same, so that it is never sent to another server.
  const { auth: oldAuth, token: oldToken, ...rest }: Partial<TargetConfig> = before ?? {}
  const given = tokenOf(context, input)
  const token = given ?? (endpoint === before?.endpoint ? oldToken : undefined)
  const kept = ['oidc', 'ssh'].find((method) => method === oldAuth && given === undefined)
  const auth = stringOption(input, 'auth') ?? kept ?? (token === undefined ? 'none' : 'token')
  const ca = stringOption(input, 'ca')
  return {
    ...rest,
    endpoint,
    auth,
    ...(token === undefined || auth !== 'token' ? {} : { token }),
    ...(ca === undefined ? {} : { ca: resolve(context.cwd, ca) }),
  }
}

function endpointOf(input: CommandInput, before: TargetConfig | undefined): string {
  const endpoint = stringOption(input, 'endpoint') ?? before?.endpoint
  if (endpoint === undefined) throw usageError('a new target needs --endpoint', 'add --endpoint <url>')
  if (URL.canParse(endpoint) && /^https?:/.test(endpoint)) return endpoint
  throw usageError(`${endpoint} is not an http or https URL`, 'use a value such as https://kobe.example.com')
}

function tokenOf({ cwd }: CommandContext, input: CommandInput): string | undefined {
  const file = stringOption(input, 'tokenFile')
  if (file === undefined) return stringOption(input, 'token')
  return parseToken(readUserFile(file, { flag: '--token-file', cwd }))
}

export const removeCommand = defineCommand({
  offline: true,
  examples: [['kobe config remove ci --global', 'remove it from your user config']],
  args: [{ name: 'target', description: 'name of the target', required: true, complete: 'target' }],
  options: [GLOBAL],
  async run(context, input) {
    const name = input.args[0] ?? ''
    const path = await changeTargets(context, input, (targets) => {
      if (Object.hasOwn(targets, name)) {
        return Object.fromEntries(Object.entries(targets).filter(([other]) => other !== name))
      }
      throw usageError(
        `there is no target ${name} in this file`,
        '`kobe config list` shows which file has it; use --global for your user config',
      )
    })
    context.output.line(`${name} removed from ${path}`)
  },
})

export const editCommand = defineCommand({
  offline: true,
  details: 'Uses VISUAL or EDITOR, and validates the file when the editor exits.',
  examples: [['kobe config edit', 'edit your user config']],
  async run(context) {
    const path = globalConfigPath(context.env.configHome)
    const editor = context.env.editor
    if (editor === undefined) throw usageError('no editor is configured', `set EDITOR, or edit ${path} yourself`)
    if (readGlobalConfig(context.env.configHome) === undefined) writeUserConfig(context, { targets: {} })
    const code = await new Promise<number>((done, fail) => {
      // EDITOR may include arguments, so the editor is started through a shell.
      const child =
        process.platform === 'win32'
          ? spawn(`${editor} "${path}"`, { stdio: 'inherit', shell: true })
          : spawn('sh', ['-c', `${editor} "$1"`, 'sh', path], { stdio: 'inherit' })
      child.on('error', fail)
      child.on('exit', (exit) => done(exit ?? 1))
    })
    readGlobalConfig(context.env.configHome)
    return code === 0 ? EXIT.ok : EXIT.failure
  },
})
