/** Runs before each test file. */

import { readFileSync } from 'node:fs'
import { enableCompileCache, flushCompileCache, registerHooks } from 'node:module'
import { afterAll } from 'vitest'
import { COMPILE_CACHE } from './tiers.ts'

declare module 'vitest' {
  interface TaskMeta {
    cpuSeconds?: number
  }
}

/** The processor time of this process and, on Linux, of the descendants that it has waited for. */
function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  if (process.platform !== 'linux') return (user + system) / 1e6
  // The fields cutime and cstime of proc_pid_stat(5), in hundredths of a second.
  const fields = readFileSync('/proc/self/stat', 'utf8').replace(/.*\) /, '').split(' ')
  return (user + system) / 1e6 + (Number(fields[13]) + Number(fields[14])) / 100
}

enableCompileCache(COMPILE_CACHE)

// vitest sends a message to its main process for every import, which only its watch mode needs. This hook runs before that of vitest.
if (process.env['VITEST_MODE'] !== 'WATCH')
  registerHooks({
    resolve(specifier, context, nextResolve) {
      if (specifier.startsWith('node:')) return { url: specifier, format: 'builtin', shortCircuit: true }
      if (!/^\.\.?\/.*\.ts$/.test(specifier)) return nextResolve(specifier, context)
      return { url: new URL(specifier, context.parentURL).href, format: 'module-typescript', shortCircuit: true }
    },
  })

const before = cpuSeconds()

// biome-ignore lint/correctness/noEmptyPattern: vitest requires a destructuring pattern as the first parameter.
afterAll(({}, file) => {
  file.meta.cpuSeconds = cpuSeconds() - before
  // vitest kills its workers, so Node would not write the cache at exit.
  flushCompileCache()
})
