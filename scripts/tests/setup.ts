/** Runs before each test file. With the compile cache, only the first worker strips the types of a source file. */
import { enableCompileCache, flushCompileCache } from 'node:module'
import { join } from 'node:path'
import { afterAll } from 'vitest'
import { ROOT } from './tiers.ts'

enableCompileCache(join(ROOT, 'node_modules', '.cache', 'kobe-tests'))
// vitest kills its workers, so Node would not write the cache at exit.
afterAll(() => flushCompileCache())
