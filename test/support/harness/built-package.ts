import { cpSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { NODE, ok, ROOT } from '../run.ts'

/** Builds the package into a project's node_modules, beside only its declared dependencies. Returns the path of its CLI. */
export async function installPackage(project: string): Promise<string> {
  const installed = join(project, 'node_modules', 'kobe')
  const { files, dependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  for (const name of ['package.json', ...files].filter((name) => name !== 'dist'))
    cpSync(join(ROOT, name), join(installed, name), { recursive: true })
  await ok(NODE, [join(ROOT, 'scripts', 'build.ts'), installed], { timeoutMs: 170_000 })
  for (const name of Object.keys(dependencies)) {
    const link = join(project, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(join(ROOT, 'node_modules', name), link)
  }
  return join(installed, 'bin', 'kobe.js')
}
