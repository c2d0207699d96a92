/**
 * Members load most of their code at its first use, and those of `kobe operator` outlive it. They run from a copy of the package,
 * so that they keep working when a new release is installed over it.
 */
import { existsSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readdir, realpath, rename, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { findByArgument } from './process-identity.ts'

const PROGRAMS = ['member-process', 'shared-process'] as const
export type Program = (typeof PROGRAMS)[number]

export const programIn = (root: string, program: Program): string =>
  join(root, 'dist', 'backends', 'embedded', 'programs', `${program}.js`)

/** The returned function yields the root of a copy in `folder`. It copies again after a failure, or if somebody deleted the copy. */
export function packageCopier(root: string, folder: string): () => Promise<string> {
  const copy = (): Promise<string> => copyPackage(root, folder)
  let latest: Promise<string> | undefined
  return () => {
    latest = latest?.then((path) => (existsSync(path) ? path : copy()), copy) ?? copy()
    return latest
  }
}

/** Copies that no process runs are removed first, since a crash may have damaged them. */
async function copyPackage(root: string, place: string): Promise<string> {
  await mkdir(place, { recursive: true, mode: 0o700 })
  // Processes are found by the text of their path, and the next operator may come through another symbolic link.
  const folder = await realpath(place)
  for (const name of await readdir(folder)) {
    const users = await Promise.all(PROGRAMS.map((program) => findByArgument(programIn(join(folder, name), program))))
    if (!users.some(Boolean)) await rm(join(folder, name), { recursive: true, force: true })
  }
  // Two builds may have one version, so the name tells installations apart.
  const { ino, ctimeNs } = await stat(join(root, 'dist', 'main.js'), { bigint: true })
  const copy = join(folder, `${ino}-${ctimeNs}`)
  if (existsSync(copy)) return copy
  const draft = await mkdtemp(`${copy}-`)
  await cp(join(root, 'dist'), join(draft, 'dist'), { recursive: true, dereference: true })
  await writeFile(join(draft, 'package.json'), '{ "type": "module" }\n')
  await rename(draft, copy)
  return copy
}
