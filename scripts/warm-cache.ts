/** Runs once during setup to fill the members' compile cache, so that the first start is as fast as later ones. */
import { warmMemberCache } from '../src/backends/embedded/processes/warm-cache.ts'
import { compileCacheDir } from '../src/operator/start/compile-cache.ts'

await warmMemberCache(compileCacheDir('.kobe'))
