/** What the node image is built from without the internet: a base that holds its packages, and a mirror of Kubernetes' programs. */

import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, mkdtempDisposableSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DEFAULT_KUBERNETES } from '../../src/api/kubernetes-versions.ts'
import { ensureRuntime } from '../archive/build-archive.ts'
import { sharedCache } from '../assets/cache.ts'
import { moveOnce } from '../assets/conda.ts'
import { unpackPackages } from '../assets/debian.ts'
import { download, sources, whyNoDebianRoot } from '../assets/debian-root.ts'
import { packImage } from '../assets/image-archive.ts'
import { PACKAGED_KUBERNETES } from '../assets/kubernetes.ts'
import { ensureMirror } from '../assets/kubernetes-mirror.ts'

export const NODE_BASE = 'localhost/kobe-node-base:1'

const DOCKERFILE = readFileSync(join(import.meta.dirname, '..', '..', 'deploy', 'node-image', 'Dockerfile'), 'utf8')
const PACKAGES = /--no-install-recommends \\\n(.*)\\/.exec(DOCKERFILE)?.[1]?.trim().split(' ') ?? []
/** The Dockerfile deletes this folder. */
const REPOSITORY = '/var/cache/packages'

/**
 * The Kubernetes of the node image in tests. Only the release tests wait for the build of the version that users get. The other tests and
 * the benches take the packaged release, and name their image after it.
 */
export const nodeKubernetes = (): string => process.env['KOBE_TEST_NODE_KUBERNETES'] ?? PACKAGED_KUBERNETES

export function useReleasedNodeImage(): void {
  process.env['KOBE_TEST_NODE_KUBERNETES'] = DEFAULT_KUBERNETES
}

/** It has `base.tar` and `mirror`. */
export const buildInputs = (): string =>
  sharedCache(`node-inputs-${hash('sha256', [...PACKAGES, nodeKubernetes(), process.version].join()).slice(0, 12)}`)

/** @throws Error if this machine cannot make the inputs */
export function ensureBuildInputs(): string {
  if (existsSync(buildInputs())) return buildInputs()
  using work = mkdtempDisposableSync(`${buildInputs()}-`)
  const inputs = join(work.path, 'inputs')
  mkdirSync(inputs)
  const missing = ensureMirror(join(inputs, 'mirror'), [nodeKubernetes()])
  if (missing !== undefined) throw new Error(`the node image cannot be built here: ${missing.skipped}`)
  packBase(work.path, join(inputs, 'base.tar'))
  moveOnce(inputs, buildInputs())
  return buildInputs()
}

/** @throws Error if this machine cannot make the base */
export function packBase(work: string, archive: string): void {
  const why = whyNoDebianRoot()
  if (why !== undefined) throw new Error(`the node image cannot be built here: ${why}`)
  packImage({ files: makeBase(work), archive, name: NODE_BASE, config: {} })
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
