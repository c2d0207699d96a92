/** Debian's QEMU for single programs, with the libraries that Node.js for arm64 needs. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { shellQuoted } from '../../src/base/shell-quoted.ts'
import { sharedCache } from './cache.ts'
import { hasDebianPackages, unpackPackages } from './debian.ts'

const root = (): string => join(sharedCache('arm64-emulator'), 'root')
const LIBRARIES = ['libc6', 'libstdc++6', 'libgcc-s1', 'libatomic1'].map((name) => `${name}-arm64-cross`)

/** Returns what to put before the program in a shell, or undefined if the emulator is missing. */
export function arm64Emulator(): string | undefined {
  const qemu = join(root(), 'usr', 'bin', 'qemu-aarch64-static')
  return existsSync(qemu)
    ? [qemu, '-L', join(root(), 'usr', 'aarch64-linux-gnu')].map(shellQuoted).join(' ')
    : undefined
}

export function ensureArm64Emulator(): void {
  if (arm64Emulator() === undefined && hasDebianPackages()) unpackPackages(root(), ['qemu-user-static', ...LIBRARIES])
}
