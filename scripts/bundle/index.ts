/** Rebuilds stale bundles and the web page. It runs during setup and before each `npm start`. */
import { join } from 'node:path'
import { bundleFolder, currentBundle, PROGRAMS } from '../../src/backends/embedded/processes/program-bundle.ts'
import { errorMessage } from '../../src/base/error-message.ts'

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
  process.stderr.write(`kobe: the programs will start from their sources, which takes longer: ${errorMessage(error)}\n`)
}

try {
  if (currentBundle(folder, 'page') === undefined) await (await import('./bundle-page.ts')).refreshPage(root, folder)
} catch (error) {
  // Everything else works without the page.
  process.stderr.write(`kobe: the web page could not be built, so it is missing or outdated: ${errorMessage(error)}\n`)
}
