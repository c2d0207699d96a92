/**
 * Compiles `src` to `dist` for the package, because Node does not strip types under node_modules. Only what the entry points in
 * tsconfig.build.json import is compiled: list a module there if it is loaded by a computed path.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'

const ROOT = join(import.meta.dirname, '..')
const DIST = join(ROOT, 'dist')

rmSync(DIST, { recursive: true, force: true })
execFileSync(process.execPath, [join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc'), '-p', 'tsconfig.build.json'], {
  cwd: ROOT,
  stdio: 'inherit',
})
// The tables of built-in kinds are read at run time.
cpSync(join(ROOT, 'src', 'control-plane', 'generated'), join(DIST, 'control-plane', 'generated'), { recursive: true })
