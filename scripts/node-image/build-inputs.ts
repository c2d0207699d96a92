/** What the node image is built from without the internet: a base that holds its packages, and a mirror of Kubernetes' programs. */

import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { DEFAULT_KUBERNETES } from '../../src/api/kubernetes-versions.ts'
import { KUBERNETES_PROGRAMS, releasePath } from '../../src/backends/embedded/container-engine/kubernetes-programs.ts'
import { ensureRuntime } from '../archive/build-archive.ts'
import { sharedCache } from '../assets/cache.ts'
import { moveOnce } from '../assets/conda.ts'
import { unpackPackages } from '../assets/debian.ts'
import { download, sources, whyNoDebianRoot } from '../assets/debian-root.ts'
import { packImage } from '../assets/image-archive.ts'
import { ensureKubernetes } from '../assets/kubernetes.ts'

export const NODE_BASE = 'localhost/kobe-node-base:1'

const DOCKERFILE = readFileSync(join(import.meta.dirname, '..', '..', 'deploy', 'node-image', 'Dockerfile'), 'utf8')
const PACKAGES = /--no-install-recommends \\\n(.*)\\/.exec(DOCKERFILE)?.[1]?.trim().split(' ') ?? []
/** The Dockerfile deletes this folder. */
const REPOSITORY = '/var/cache/packages'

/** It has `base.tar` and `mirror`. */
export const buildInputs = (): string =>
  sharedCache(`node-inputs-${hash('sha256', [...PACKAGES, DEFAULT_KUBERNETES, process.version].join()).slice(0, 12)}`)

/** Returns the conda prefix of Kubernetes. @throws Error if this machine cannot make the inputs */
export function kubernetesPrefix(): string {
  const why = whyNoDebianRoot()
  const prefix = why === undefined ? ensureKubernetes() : { skipped: why }
  if (typeof prefix !== 'string') throw new Error(`the node image cannot be built here: ${prefix.skipped}`)
  return prefix
}

export function ensureBuildInputs(target = buildInputs()): string {
  if (existsSync(target)) return target
  const prefix = kubernetesPrefix()
  using work = mkdtempDisposableSync(`${target}-`)
  const inputs = join(work.path, 'inputs')
  addToMirror(join(inputs, 'mirror'), prefix, DEFAULT_KUBERNETES)
  packImage({ files: makeBase(work.path), archive: join(inputs, 'base.tar'), name: NODE_BASE, config: {} })
  moveOnce(inputs, target)
  return target
}

/** Links the programs of a conda prefix into the layout of Kubernetes' releases. */
export function addToMirror(mirror: string, prefix: string, version: string): void {
  for (const program of KUBERNETES_PROGRAMS) {
    const path = join(mirror, releasePath(program, { version, architecture: 'amd64' }))
    mkdirSync(dirname(path), { recursive: true })
    symlinkSync(join(prefix, 'bin', program), path)
    writeFileSync(`${path}.sha256`, hash('sha256', readFileSync(path)))
  }
}

function makeBase(work: string): string {
  const root = join(work, 'root')
  unpackPackages(join(work, 'tools'), ['mmdebstrap'])
  const options = [
    '--variant=apt',
    // Node.js does not start without this library.
    '--include=libatomic1',
    '--mode=root',
    '--skip=chroot/mount',
    '--aptopt=Acquire::Retries "3"',
    '--dpkgopt=force-unsafe-io',
  ]
  execFileSync('perl', [join(work, 'tools/usr/bin/mmdebstrap'), ...options, 'trixie', root, '-'], {
    input: sources().join(''),
    stdio: 'pipe',
    encoding: 'utf8',
  })
  const runtime = ensureRuntime('linux-amd64')
  cpSync(join(runtime, 'bin/node'), join(root, 'usr/local/bin/node'), { dereference: true })
  cpSync(join(runtime, 'LICENSE'), join(root, 'usr/share/doc/node/LICENSE'))
  for (const name of ['locale', 'man', 'info']) rmSync(join(root, 'usr/share', name), { recursive: true, force: true })
  // These are copies of this machine's.
  for (const name of ['resolv.conf', 'hostname']) writeFileSync(join(root, 'etc', name), '')
  const index = download(join(work, 'apt'), PACKAGES).map((file, place) => {
    const bytes = readFileSync(file)
    cpSync(file, join(root, REPOSITORY, `${place}.deb`))
    return `${execFileSync('dpkg-deb', ['--field', file])}Filename: ./${place}.deb\nSize: ${bytes.length}\nSHA256: ${hash('sha256', bytes)}\n`
  })
  writeFileSync(join(root, REPOSITORY, 'Packages'), index.join('\n'))
  rmSync(join(root, 'etc/apt/sources.list.d'), { recursive: true, force: true })
  writeFileSync(join(root, 'etc/apt/sources.list'), `deb [trusted=yes] file:${REPOSITORY} ./\n`)
  return root
}
