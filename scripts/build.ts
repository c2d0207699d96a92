/** Compiles `src` to `dist`, here or in the folder given as the argument. Node does not strip types under node_modules. */
import { execFileSync } from 'node:child_process'
import { cpSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { bundleLocal, bundleServer } from './bundle/bundle-local.ts'
import { bundlePage } from './bundle/bundle-page.ts'
import { vendorPackages } from './bundle/vendor-packages.ts'

const ROOT = join(import.meta.dirname, '..')
const TSC = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc')
const DIST = join(resolve(process.argv[2] ?? ROOT), 'dist')

rmSync(DIST, { recursive: true, force: true })
execFileSync(process.execPath, [TSC, '-p', 'tsconfig.build.json', '--outDir', DIST], { cwd: ROOT, stdio: 'inherit' })
// The tables of built-in kinds are read at run time.
cpSync(join(ROOT, 'src', 'control-plane', 'generated'), join(DIST, 'control-plane', 'generated'), { recursive: true })
await vendorPackages(ROOT, DIST)
await bundleLocal(ROOT, DIST)
for (const entry of ['vkobe/server/main.js', 'envtest/main.js']) await bundleServer(ROOT, DIST, entry)
await bundlePage(ROOT, DIST)
