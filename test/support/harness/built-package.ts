import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { copyBuildTo } from '../../../scripts/bundle/cached-build.ts'
import { ROOT } from '../run.ts'

/** Builds the package into a project's node_modules. Returns the path of its CLI. */
export async function installPackage(project: string): Promise<string> {
  const installed = join(project, 'node_modules', 'kobe')
  const { files } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  for (const name of ['package.json', ...files].filter((name) => name !== 'dist'))
    cpSync(join(ROOT, name), join(installed, name), { recursive: true })
  copyBuildTo(installed)
  return join(installed, 'bin', 'kobe.js')
}
