/**
 * The member programs and `kobe up`, each bundled into one file at setup (`scripts/bundle/`). A bundle starts in half the time
 * and holds all of its code in memory, so source changes cannot affect a running member. It is used only while its sources
 * are unchanged; otherwise the sources are run directly.
 */
import { hash } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

/** `workloads` is not a process: a member loads it with its first workload. `main` is the CLI, for `kobe up`. */
export const PROGRAMS = ['member-process', 'shared-process', 'workloads', 'main'] as const
export type Program = (typeof PROGRAMS)[number]

/** Size and time of the last change of a file, milliseconds. */
export interface FileState {
  readonly size: number
  readonly mtimeMs: number
}

export interface BundleManifest {
  /** The name of the bundle, beside the manifest. */
  readonly file: string
  /** By absolute path. */
  readonly sources: Readonly<Record<string, FileState>>
}

/** The web page is kept beside the bundles, under the same name as in `dist`. */
export const PAGE_FILE = 'page.html'

export const manifestFile = (program: Program | 'page'): string => `${program}.json`

/** Where the bundles of the checkout at `root` are. Checkouts that share their packages do not share them. */
export function bundleFolder(root: string): string {
  const checkout = hash('sha256', root, 'hex').slice(0, 16)
  return join(root, 'node_modules', '.cache', `kobe-bundle-${checkout}`)
}

/** Path of the bundle of `program`; undefined when there is none, or when a source was changed, moved or removed since. */
export function currentBundle(folder: string, program: Program | 'page'): string | undefined {
  const manifest = readManifest(join(folder, manifestFile(program)))
  if (manifest === undefined) return undefined
  const path = join(folder, manifest.file)
  return fileState(path) !== undefined && sourcesAreUnchanged(manifest) ? path : undefined
}

export function fileState(path: string): FileState | undefined {
  const stats = statSync(path, { throwIfNoEntry: false })
  return stats === undefined ? undefined : { size: stats.size, mtimeMs: stats.mtimeMs }
}

function sourcesAreUnchanged({ sources }: BundleManifest): boolean {
  return Object.entries(sources).every(([path, { size, mtimeMs }]) => {
    const state = fileState(path)
    return state?.size === size && state.mtimeMs === mtimeMs
  })
}

/** A missing or malformed manifest is no error, because the sources can always be run. */
function readManifest(path: string): BundleManifest | undefined {
  try {
    const value: Partial<BundleManifest> | null = JSON.parse(readFileSync(path, 'utf8'))
    const { file, sources } = value ?? {}
    return file === undefined || sources === undefined ? undefined : { file, sources }
  } catch (error) {
    if (error instanceof SyntaxError || isMissing(error)) return undefined
    throw error
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'ENOENT' || error.code === 'ENOTDIR')
}
