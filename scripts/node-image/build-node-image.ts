/** Builds the image of the members that run containers. It only unpacks packages, so it needs no engine, compiler or root. */
import { hash } from 'node:crypto'
import {
  chmodSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { NODE_IMAGE } from '../../src/container-engine/node-image.ts'
import { ensureRuntime, runtimeComponent } from '../archive/build-archive.ts'
import { sharedCache } from '../assets/cache.ts'
import { unpackDebianRoot, whyNoDebianRoot } from '../assets/debian-root.ts'
import { packImage } from '../assets/image-archive.ts'
import { ensureKubernetes } from '../assets/kubernetes.ts'
import { BOM_FILE, type Component, renderBom } from '../bundle/libraries.ts'

const START = join(import.meta.dirname, 'start.sh')
const RECIPE = [START, import.meta.filename, join(import.meta.dirname, '..', 'assets', 'debian-root.ts')]
const DEBIAN = ['containerd', 'runc', 'catatonit', 'libstdc++6']
/** The files that are taken from each package of conda-forge. */
const CONDA = {
  'kubernetes-node': ['bin/kubelet', 'bin/kube-proxy'],
  'cni-plugins': ['ptp', 'host-local', 'portmap', 'loopback'].map((name) => `lib/cni/${name}`),
}
/** The gate SchedulingProbe uses the second name, and so needs no registry. */
const PAUSE_NAMES = ['localhost/pause:1', 'registry.k8s.io/pause:3.10']

export function nodeImageArchive(): string {
  const recipe = [NODE_IMAGE, ...RECIPE.map((file) => readFileSync(file, 'utf8'))].join()
  return sharedCache(`node-image-${hash('sha256', recipe).slice(0, 12)}.tar`)
}

/** Returns the archive in the cache. */
export function ensureNodeImage(): string {
  const archive = nodeImageArchive()
  if (!existsSync(archive)) buildNodeImage(archive)
  return archive
}

/** Returns the packages in the image. @throws Error if this machine cannot build it */
export function buildNodeImage(archive: string): Component[] {
  const why = whyNoDebianRoot()
  const kubernetes = why === undefined ? ensureKubernetes() : { skipped: why }
  if (typeof kubernetes !== 'string') throw new Error(`the node image cannot be built here: ${kubernetes.skipped}`)
  mkdirSync(dirname(archive), { recursive: true })
  using work = mkdtempDisposableSync(`${archive}-`)
  const files = join(work.path, 'root')
  const add = (from: string, to: string): void => cpSync(from, join(files, to), { dereference: true })
  const components = [
    ...unpackDebianRoot(files, DEBIAN),
    ...Object.keys(CONDA).map((name) => condaComponent(kubernetes, name)),
    runtimeComponent('linux-amd64'),
  ]
  for (const shim of ['containerd-shim', 'containerd-shim-runc-v1'])
    rmSync(join(files, 'usr/bin', shim), { force: true })
  for (const path of Object.values(CONDA).flat()) add(join(kubernetes, path), join('usr', path))
  add(join(ensureRuntime('linux-amd64'), 'bin/node'), 'usr/bin/node')
  add(join(ensureRuntime('linux-amd64'), 'LICENSE'), 'usr/share/doc/node/LICENSE')
  add(START, 'usr/bin/kobe-node')
  chmodSync(join(files, 'usr/bin/kobe-node'), 0o755)
  writeFileSync(join(files, 'usr/share', BOM_FILE), renderBom({ type: 'container', name: NODE_IMAGE }, components))

  const pause = join(work.path, 'pause')
  cpSync(join(files, 'usr/bin/catatonit'), join(pause, 'pause'), { dereference: true })
  chmodSync(pause, 0o755)
  const config = { Entrypoint: ['/pause', '-P'], User: '65535:65535' }
  packImage({ files: pause, archive: join(files, 'usr/share/pause.tar'), name: PAUSE_NAMES, config })
  packImage({ files, archive, name: NODE_IMAGE, config: { Entrypoint: ['/usr/bin/kobe-node'] } })
  return components
}

function condaComponent(prefix: string, name: string): Component {
  const [record = ''] = globSync(join(prefix, 'conda-meta', `${name}-[0-9]*.json`))
  const { version, build, license } = JSON.parse(readFileSync(record, 'utf8'))
  const purl = `pkg:conda/${name}@${version}?build=${build}&channel=conda-forge`
  return { type: 'application', name, version, purl, licenses: [{ expression: license }] }
}
