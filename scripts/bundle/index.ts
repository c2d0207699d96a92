/** Rebuilds stale bundles. It runs during setup and before each `npm start`. */
import { join } from 'node:path'
import { bundleFolder, currentBundle, PROGRAMS } from '../../src/backends/embedded/processes/program-bundle.ts'

const root = join(import.meta.dirname, '..', '..')
const folder = bundleFolder(root)

async function main(): Promise<void> {
  const stale = PROGRAMS.filter((program) => currentBundle(folder, program) === undefined)
  if (stale.length === 0) return
  const { bundlePrograms } = await import('./bundle-programs.ts')
  await bundlePrograms(root, folder, stale)
}

try {
  await main()
} catch (error) {
  // A failure here only costs speed.
  const reason = error instanceof Error ? error.message : String(error)
  process.stderr.write(`kobe: the programs will start from their sources, which takes longer: ${reason}\n`)
}
