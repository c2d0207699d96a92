import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { PACKAGE_ROOT } from '../package-root.ts'

/** Returns the built web page, or undefined in a clone that has not built it. */
export async function readPage(): Promise<string | undefined> {
  const path = join(PACKAGE_ROOT, 'dist', 'page.html')
  return existsSync(path) ? await readFile(path, 'utf8') : undefined
}
