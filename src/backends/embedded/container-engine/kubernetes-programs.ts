/** Downloads the Kubernetes binaries for the node image, from the official releases or from a mirror with the same layout. */
import { existsSync } from 'node:fs'
import { chmod, mkdir, mkdtempDisposable, symlink } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { processEnv } from '../../../config.ts'
import { moveIntoPlace } from '../../../net/write-file.ts'
import type { Work } from './engine.ts'
import { fetchChecked, readRemote } from './fetch-file.ts'

export const CONTROL_PROGRAMS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const
export const KUBERNETES_PROGRAMS = ['kubelet', 'kube-proxy', ...CONTROL_PROGRAMS] as const

export type Build = Readonly<Record<'version' | 'architecture', string>>

const OFFICIAL_RELEASES = 'https://dl.k8s.io/release'

export const releasePath = (program: string, { version, architecture }: Build): string =>
  `${version}/bin/linux/${architecture}/${program}`

/**
 * Creates a symlink in the build folder to each Kubernetes binary, after downloading those that are not cached.
 * @throws EngineError if a download fails.
 */
export async function providePrograms(folder: string, build: Build, work: Work): Promise<void> {
  for (const program of KUBERNETES_PROGRAMS)
    await symlink(await provideProgram(program, build, work), join(folder, program))
}

/**
 * Returns the path of a binary in the user's cache, and downloads the binary first if it is missing.
 * @throws EngineError if the download fails.
 */
async function provideProgram(program: string, build: Build, work: Work): Promise<string> {
  const cache = processEnv()['XDG_CACHE_HOME'] || join(homedir(), '.cache')
  const cached = resolve(cache, 'kobe', 'kubernetes', releasePath(program, build))
  if (existsSync(cached)) return cached
  await mkdir(dirname(cached), { recursive: true })
  const partial = await mkdtempDisposable(`${cached}-`)
  try {
    await downloadProgram(join(partial.path, program), build, work)
    await moveIntoPlace(join(partial.path, program), cached)
  } finally {
    await partial.remove()
  }
  return cached
}

/**
 * Downloads the binary that has the name of `path`, and verifies its checksum.
 * @throws EngineError if the download fails.
 */
export async function downloadProgram(path: string, build: Build, work: Work): Promise<void> {
  const name = releasePath(basename(path), build)
  const fix = `check that Kubernetes ${build.version} exists, or set KOBE_KUBERNETES_MIRROR to a folder or base URL that has ${name} and its .sha256`
  const file = { source: processEnv()['KOBE_KUBERNETES_MIRROR'] || OFFICIAL_RELEASES, name, fix }
  const sha256 = (await text(readRemote({ ...file, name: `${name}.sha256` }, work.signal))).trim().slice(0, 64)
  await fetchChecked({ ...file, sha256, title: `${basename(path)} ${build.version}` }, path, work)
  await chmod(path, 0o755)
}
