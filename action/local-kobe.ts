/** A Kobe on the runner, from the checkout that this program lies in. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { shellQuoted } from '../src/base/shell-quoted.ts'
import { KobeError } from '../src/client/errors.ts'
import type { ClientFile } from '../src/client/target.ts'
import { processEnv } from '../src/config.ts'

/** From `action/generated`, where the bundle runs. */
const ROOT = join(import.meta.dirname, '..', '..')
const KOBE = join(ROOT, 'bin', 'kobe.js')

const stateOf = (folder: string): string => join(folder, 'state')

async function run(what: string, args: readonly string[], signal?: AbortSignal): Promise<void> {
  // The runner's own Node.js has npm beside it, in case the job has none.
  const env = { ...processEnv(), PATH: [processEnv()['PATH'], dirname(process.execPath)].join(delimiter) }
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

export async function stopLocalKobe(folder: string): Promise<void> {
  if (existsSync(stateOf(folder))) await run('stop Kobe', [KOBE, 'down', '--purge', `--state-dir=${stateOf(folder)}`])
}
