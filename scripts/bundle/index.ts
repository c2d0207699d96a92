/** Brings the clone's `dist` up to date. It runs during setup, and before each `npm start` and test command. */
import { join } from 'node:path'
import { isBuildCurrent } from '../../src/backends/embedded/processes/clone-build.ts'
import { errorMessage } from '../../src/base/error-message.ts'

const root = join(import.meta.dirname, '..', '..')

try {
  if (!isBuildCurrent(root)) await (await import('./build-dist.ts')).buildDist(root, join(root, 'dist'))
} catch (error) {
  process.stderr.write(
    `kobe: the build failed, so Kobe will run from its sources, and its web page may be missing: ${errorMessage(error)}\n`,
  )
}
