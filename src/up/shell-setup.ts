/** What another terminal needs before `kobe` finds this program and this server. */
import { existsSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { quoted } from '../cli/show-lease.ts'
import type { Variables } from '../config.ts'

export function shellSetup(env: Variables, cwd: string, stateDir: string): string[] {
  const bin = env['PATH']?.split(delimiter).find((dir) => existsSync(join(dir, 'kobe')))
  // npm puts node_modules/.bin on the PATH of `npm start` and `npx` only.
  const isLocalInstall = bin?.endsWith(join('node_modules', '.bin')) === true
  return [
    ...(isLocalInstall ? [`export PATH=${quoted(bin)}:"$PATH"`] : []),
    ...(stateDir === resolve(cwd, '.kobe') ? [] : [`export KOBE_STATE_DIR=${quoted(stateDir)}`]),
  ]
}
