/** Installs programs from conda-forge with micromamba. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'

export interface CondaPackages {
  /** For messages. */
  readonly title: string
  readonly dir: string
  readonly packages: readonly string[]
  /** Default: the programs need no libraries. */
  readonly withDependencies?: boolean
}

/** The folder, after installing into it if it is missing; or why that cannot be done on this machine. */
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
  // Elsewhere until it is whole; what micromamba unpacks on the way goes with it.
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

/** Somebody else may be faster: then theirs is as good. */
function moveOnce(from: string, to: string): void {
  try {
    renameSync(from, to)
  } catch (error) {
    if (!existsSync(to)) throw error
  }
}
