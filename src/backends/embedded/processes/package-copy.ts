/**
 * Copies Kobe's package for members to run from. Members load most code on first use, and under `kobe operator` they
 * outlive the operator. With their own copy, they keep working when a new release is installed over the package.
 */
import { existsSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readdir, realpath, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { findByArgument } from './process-identity.ts'

const PROGRAMS = ['member-process', 'shared-process'] as const
export type Program = (typeof PROGRAMS)[number]

export const programIn = (root: string, program: Program): string =>
  join(root, 'dist', 'backends', 'embedded', 'programs', `${program}.js`)

/**
 * Returns a function that provides the root of a copy of the package in `folder`. That function copies again after a
 * failure, or if somebody has deleted the copy.
 */
export function packageCopier(root: string, folder: string): () => Promise<string> {
  const copy = (): Promise<string> => copyPackage(root, folder)
  let latest: Promise<string> | undefined
  return () => {
    latest = latest?.then((path) => (existsSync(path) ? path : copy()), copy) ?? copy()
    return latest
  }
}

/**
 * Copies the package into `place` and returns the copy's root. Copies that no process runs from are removed first,
 * because a crash may have left them corrupt.
 */
async function copyPackage(root: string, place: string): Promise<string> {
  await mkdir(place, { recursive: true, mode: 0o700 })
  // Symbolic links are resolved, because processes are found by the text of their program's path, and the next operator
  // may reach this folder through another link.
  const folder = await realpath(place)
  for (const name of await readdir(folder)) {
    const users = await Promise.all(PROGRAMS.map((program) => findByArgument(programIn(join(folder, name), program))))
    if (!users.some(Boolean)) await rm(join(folder, name), { recursive: true, force: true })
  }
  // The copy is named after the inode and change time of `main.js`, because two different builds may have the same version.
  const { ino, ctimeNs } = await stat(join(root, 'dist', 'main.js'), { bigint: true })
  const copy = join(folder, `${ino}-${ctimeNs}`)
  if (existsSync(copy)) return copy
  const draft = await mkdtemp(`${copy}-`)
  await cp(join(root, 'dist'), join(draft, 'dist'), { recursive: true, dereference: true })
  await writeFile(join(draft, 'package.json'), '{ "type": "module" }\n')
  await rename(draft, copy)
  return copy
}
