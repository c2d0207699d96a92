/** A Kobe on the runner, from the checkout that this program lies in. */

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { shellQuoted } from '../src/base/shell-quoted.ts'
import { KobeError } from '../src/client/errors.ts'
import type { ClientFile } from '../src/client/target.ts'
import type { ApiTarget } from '../src/client/transport.ts'
import { processEnv } from '../src/config.ts'
import { isOn, type Runner } from './runner.ts'

/** From `action/generated`, where the bundle runs. */
const ROOT = join(import.meta.dirname, '..', '..')
const KOBE = join(ROOT, 'bin', 'kobe.js')

const stateOf = (folder: string): string => join(folder, 'state')

/** The script that runs Kobe with the Node.js that started it, even if a later step of the job installs another. */
const commandOf = (folder: string): string => join(folder, 'bin', 'kobe')

const MIN_NODE = 26

/** Returns the path of a Node.js that can run Kobe. GitHub starts an action on an older one, so the job must bring it. */
function findNode(): string {
  if (Number.parseInt(process.versions.node, 10) >= MIN_NODE) return process.execPath
  const ask = `parseInt(process.versions.node) >= ${MIN_NODE} ? process.execPath : ''`
  const { status, stdout } = spawnSync('node', ['-p', ask], { encoding: 'utf8' })
  if (status === 0 && stdout.trim() !== '') return stdout.trim()
  throw new KobeError('config', `a Kobe for the job needs Node.js ${MIN_NODE} or later on the PATH`, {
    fix: `install it in an earlier step, such as actions/setup-node with \`node-version: ${MIN_NODE}\`, or set an endpoint`,
  })
}

async function run(what: string, command: readonly string[], signal?: AbortSignal, variables = {}): Promise<void> {
  const [program = '', ...args] = command
  const env = { ...processEnv(), ...variables }
  const [code] = await once(spawn(program, args, { env, signal, stdio: ['ignore', 'ignore', 'inherit'] }), 'exit')
  if (code !== 0) throw new KobeError('config', `cannot ${what}`, { why: 'see the lines above' })
}

/** Returns the address and token, and a folder that holds the command `kobe`. */
export async function startLocalKobe(
  folder: string,
  poolFlags: readonly string[],
  signal: AbortSignal,
): Promise<ClientFile & { bin: string }> {
  if (process.platform === 'win32')
    throw new KobeError(
      'config',
      'a Kobe for the job does not run on Windows, so set an endpoint or run the job in WSL',
    )
  const node = findNode()
  // Node.js has npm beside it, and npm starts the first Node.js on the PATH.
  const PATH = [dirname(node), processEnv()['PATH']].join(delimiter)
  await run("install Kobe's dependencies", [node, join(ROOT, 'scripts', 'setup.js')], signal, { PATH })
  const kobe = commandOf(folder)
  const bin = dirname(kobe)
  mkdirSync(bin)
  writeFileSync(kobe, `#!/bin/sh\nexec ${shellQuoted(node)} ${shellQuoted(KOBE)} "$@"\n`, { mode: 0o755 })
  const flags = ['--detach', '--memory', '--http-port=0', '--https-port=0', `--state-dir=${stateOf(folder)}`]
  await run('start Kobe', [kobe, 'up', ...flags, ...poolFlags], signal)
  return { ...JSON.parse(readFileSync(join(stateOf(folder), 'client.json'), 'utf8')), bin }
}

export async function loadLocalImages(
  { endpoint, token }: ApiTarget,
  id: string,
  images: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (images.length === 0) return
  const command = [findNode(), KOBE, 'load', id, ...images.map((image) => `--image=${image}`)]
  await run('load the images', command, signal, { KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token })
}

export const wantsContainers = (runner: Runner): boolean =>
  isOn(runner, 'containers') || Boolean(runner.input('kubernetes'))

export const imagesOf = (runner: Runner): string[] => runner.input('load')?.match(/[^\s,]+/g) ?? []

/** Returns the flags of `kobe up` for the inputs. They are refused if the step uses the Kobe at `endpoint`. */
export function poolFlagsOf(runner: Runner, endpoint: string | undefined): string[] {
  const values = ['pool-file', 'kubernetes', 'nodes'].flatMap((name) =>
    runner.input(name) ? `--${name}=${runner.input(name)}` : [],
  )
  const switches = ['strict', 'containers'].filter((name) => isOn(runner, name)).map((name) => `--${name}`)
  const flags = [...switches, ...values]
  if (imagesOf(runner).length > 0 && !wantsContainers(runner))
    throw new KobeError('config', 'load needs containers', {
      fix: 'set containers to true, or run `kobe load` in a later step',
    })
  if (endpoint === undefined)
    return [...flags, runner.input('strict') && !isOn(runner, 'strict') ? '--no-strict' : '--strict-by-default']
  if (flags.length === 0) return flags
  throw new KobeError(
    'config',
    `kubernetes, nodes, containers, strict and pool-file are for a Kobe that this step starts, not for ${endpoint}`,
    {
      fix: "leave them out; the server's pool decides, with fields such as `backend.embedded.strict: true`",
    },
  )
}

export async function stopLocalKobe(folder: string): Promise<void> {
  if (existsSync(stateOf(folder)))
    await run('stop Kobe', [commandOf(folder), 'down', '--purge', `--state-dir=${stateOf(folder)}`])
}
