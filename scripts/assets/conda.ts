/** Installs programs from conda-forge with micromamba. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface CondaPackages {
  /** The name to use in messages. */
  readonly title: string
  readonly dir: string
  readonly packages: readonly string[]
  /** Also installs the packages' dependencies. By default, the programs are assumed to need no libraries. */
  readonly withDependencies?: boolean
}

/** Returns the folder, after installing into it if it is missing, or the reason why this machine cannot install it. */
export function ensureConda(wanted: CondaPackages): string | { readonly skipped: string } {
  const { title, dir } = wanted
  if (existsSync(dir)) return dir
  if (process.platform !== 'linux' || process.arch !== 'x64') {
    return { skipped: `${title} for tests comes as linux/amd64 only; this is ${process.platform}/${process.arch}` }
  }
  if (spawnSync('micromamba', ['--version']).status !== 0) {
    return { skipped: `${title} for tests is installed by micromamba, which is not on the PATH` }
  }
  console.error(`Installing ${title} from conda-forge ...`)
  return install(wanted) ? dir : { skipped: `micromamba could not install ${title} (see above)` }
}

function install({ dir, packages, withDependencies }: CondaPackages): boolean {
  mkdirSync(dirname(dir), { recursive: true })
  // Install into a temporary folder until complete. Whatever else micromamba unpacks is removed with that folder.
  const work = mkdtempSync(`${dir}-`)
  const target = join(work, 'programs')
  const where = ['--root-prefix', join(work, 'root'), '--prefix', target, '--relocate-prefix', dir]
  const what = [
    ...(withDependencies ? [] : ['--no-deps']),
    '--override-channels',
    '--channel',
    'conda-forge',
    ...packages,
  ]
  try {
    const { status, stdout, stderr } = spawnSync('micromamba', ['create', '--yes', ...where, ...what], {
      encoding: 'utf8',
    })
    if (status !== 0) console.error(`${stdout}${stderr}`)
    if (status === 0) moveOnce(target, dir)
    return status === 0
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

/** Another process may finish first, in which case its result is used. */
export function moveOnce(from: string, to: string): void {
  try {
    renameSync(from, to)
  } catch (error) {
    if (!existsSync(to)) throw error
  }
}
