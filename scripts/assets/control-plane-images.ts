/**
 * Stand-ins for the images that vkobe members run, packed from the tests' programs under the names and paths of upstream's
 * images. Like those, they have no shell. The tests' one etcd serves under every tag.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { releaseOf } from '../../src/backends/vkobe/versions.ts'
import { sharedCache } from './cache.ts'
import { packImage } from './image-archive.ts'
import { ensureKubernetes, previousKubernetes, programOf, testKubernetes } from './kubernetes.ts'

const LOADER = '/lib64/ld-linux-x86-64.so.2'
const PROGRAMS = ['kube-apiserver', 'kube-controller-manager']

const archiveOf = (program: string, tag: string): string =>
  join(sharedCache('control-plane-images'), `${program}-${tag}.tar`)

const versions = (): string[] => [previousKubernetes(), testKubernetes()]
const etcdTags = (): string[] => [...new Set(versions().map((version) => releaseOf(version)?.etcd ?? ''))]

/** The files exist only after `ensureControlPlaneImages`. */
export const controlPlaneImages = (): string[] => [
  archiveOf('etcd', etcdTags().join('-')),
  ...versions().flatMap((version) => PROGRAMS.map((program) => archiveOf(program, version))),
]

export function ensureControlPlaneImages(): { readonly skipped: string } | undefined {
  for (const version of versions()) {
    const prefix = ensureKubernetes(version)
    if (typeof prefix !== 'string') return prefix
    for (const program of PROGRAMS) pack(programOf(version, program), [version])
  }
  pack(programOf(testKubernetes(), 'etcd'), etcdTags())
  return undefined
}

function pack(path: string, tags: readonly string[]): void {
  const archive = archiveOf(basename(path), tags.join('-'))
  if (!existsSync(archive)) packPrograms([path], tags, archive)
}

/** The image has the name of the first program. */
export function packPrograms(paths: readonly [string, ...string[]], tags: readonly string[], archive: string): void {
  const program = basename(paths[0])
  mkdirSync(dirname(archive), { recursive: true })
  const work = mkdtempSync(`${archive}-`)
  try {
    const files = join(work, 'root')
    for (const path of paths) cpSync(path, join(files, 'usr', 'local', 'bin', basename(path)))
    // Unlike upstream's builds, those of conda-forge name the dynamic loader, although they need no library.
    cpSync(realpathSync(LOADER), join(files, LOADER))
    packImage({ files, archive, name: tags.map((tag) => `registry.k8s.io/${program}:${tag}`), config: {} })
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
