/** OpenSSH's client programs for the tests of signatures: those on the PATH, else Debian's, unpacked into the shared cache. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { once } from '../../src/base/once.ts'
import { sharedCache } from './cache.ts'
import { hasDebianPackages, unpackPackages } from './debian.ts'

const root = (): string => join(sharedCache('openssh'), 'root')
const isOnPath = once(() => spawnSync('ssh-keygen', ['-?']).error === undefined)

/** Returns the command that starts the program, or undefined if it is not on this machine. */
export function opensshProgram(name: 'ssh-keygen' | 'ssh-agent' | 'ssh-add'): string | undefined {
  return isOnPath() ? name : [join(root(), 'usr', 'bin', name)].find(existsSync)
}

export function ensureOpenssh(): void {
  if (opensshProgram('ssh-keygen') === undefined && hasDebianPackages()) unpackPackages(root(), ['openssh-client'])
}
