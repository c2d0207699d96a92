import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { bundleFolder, PAGE_FILE } from '../backends/embedded/processes/program-bundle.ts'

/** Reads the built web page: from `dist` in the package, and from the bundles in a clone. Undefined if it is not built. */
export async function readPage(): Promise<string | undefined> {
  const code = join(import.meta.dirname, '..')
  const path = [code, bundleFolder(join(code, '..'))].map((folder) => join(folder, PAGE_FILE)).find(existsSync)
  return path && (await readFile(path, 'utf8'))
}
