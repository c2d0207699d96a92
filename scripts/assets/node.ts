/** Older Node.js releases for the install tests, from the same npm packages as the project's own Node. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'

const VERSIONS = { 20: '20.19.0', 22: '22.19.0' } as const

/** Returns the directory that holds the oldest supported `node` of that major version. Linux only. */
export function ensureNode(major: keyof typeof VERSIONS): string {
  const name = `node-linux-${process.arch}`
  const prefix = sharedCache(`${name}-${VERSIONS[major]}`)
  const bin = join(prefix, 'node_modules', name, 'bin')
  if (!existsSync(join(bin, 'node'))) {
    execFileSync('npm', ['install', '--prefix', prefix, '--no-audit', '--no-fund', `${name}@${VERSIONS[major]}`])
  }
  return bin
}
