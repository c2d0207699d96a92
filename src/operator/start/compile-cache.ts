/** Returns the folder for the members' Node.js compile cache: in node_modules, where setup fills it, or else in the state directory. */

import { accessSync, constants, existsSync } from 'node:fs'
import { join } from 'node:path'
import { PACKAGE_ROOT } from '../../package-root.ts'

export function compileCacheDir(stateDir: string): string {
  const modules = join(PACKAGE_ROOT, 'node_modules')
  return existsSync(modules) && isWritable(modules)
    ? join(modules, '.cache', 'kobe-members')
    : join(stateDir, 'compile-cache')
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    // The installation is read-only, as a system package is.
    return false
  }
}
