/** A Kobe on the runner, from the checkout that this program lies in. */

import { spawn } from 'node:child_process'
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

async function run(what: string, args: readonly string[], signal?: AbortSignal, variables = {}): Promise<void> {
  // The runner's own Node.js has npm beside it, in case the job has none.
  const env = { ...processEnv(), ...variables, PATH: [processEnv()['PATH'], dirname(process.execPath)].join(delimiter) }
  const [code] = await once(
    spawn(process.execPath, args, { env, signal, stdio: ['ignore', 'ignore', 'inherit'] }),
    'exit',
  )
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
  await run("install Kobe's dependencies", [join(ROOT, 'scripts', 'setup.js')], signal)
  const flags = ['--detach', '--memory', '--http-port=0', '--https-port=0', `--state-dir=${stateOf(folder)}`]
  await run('start Kobe', [KOBE, 'up', ...flags, ...poolFlags], signal)
  const bin = join(folder, 'bin')
  mkdirSync(bin)
  writeFileSync(join(bin, 'kobe'), `#!/bin/sh\nexec ${shellQuoted(process.execPath)} ${shellQuoted(KOBE)} "$@"\n`, {
    mode: 0o755,
  })
  return { ...JSON.parse(readFileSync(join(stateOf(folder), 'client.json'), 'utf8')), bin }
}

export async function loadLocalImages(
  { endpoint, token }: ApiTarget,
  id: string,
  images: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const args = [KOBE, 'load', id, ...images.map((image) => `--image=${image}`)]
  if (images.length > 0) await run('load the images', args, signal, { KOBE_ENDPOINT: endpoint, KOBE_TOKEN: token })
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
  if (endpoint === undefined || flags.length === 0) return flags
  throw new KobeError(
    'config',
    `kubernetes, nodes, containers, strict and pool-file are for a Kobe that this step starts, not for ${endpoint}`,
    {
      fix: "leave them out; the server's pool decides, with fields such as `backend.embedded.strict: true`",
    },
  )
}

export async function stopLocalKobe(folder: string): Promise<void> {
  if (existsSync(stateOf(folder))) await run('stop Kobe', [KOBE, 'down', '--purge', `--state-dir=${stateOf(folder)}`])
}
