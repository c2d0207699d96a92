/** Docker and Podman for tests. Each runs in a machine of its own, which `machine.sh` describes. */

import { execFileSync, spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  mkdtempSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DEFAULT_KUBERNETES, minorOf } from '../../src/api/kubernetes-versions.ts'
import type { EngineName } from '../../src/backends/embedded/container-engine/engine.ts'
import { NODE_IMAGE_FILE } from '../../src/backends/embedded/container-engine/node-image.ts'
import { sharedCache } from '../assets/cache.ts'
import { moveOnce } from '../assets/conda.ts'
import { baseImages, ensureContainers } from '../assets/containers.ts'
import { unpackDebianRoot, whyNoDebianRoot } from '../assets/debian-root.ts'
import { ensureKubectl } from '../assets/kubectl.ts'
import { copyBuildTo } from '../bundle/cached-build.ts'
import { whyNoCluster } from '../cluster/clusters.ts'
import { buildInputs, nodeKubernetes } from '../node-image/build-inputs.ts'
import { ensureNodeImage, nodeImageArchive } from '../node-image/build-node-image.ts'

const ROOT = join(import.meta.dirname, '..', '..')
const MACHINE = join(import.meta.dirname, 'machine.sh')
const COMMON = ['runc', 'util-linux', 'libstdc++6', 'libatomic1', 'curl', 'make', 'dnsmasq-base', 'docker-registry']
/** With these, tests imitate other machines: BuildKit, the tar of macOS, and its extended attributes. */
const OF_OTHER_MACHINES = ['docker-buildx', 'libarchive-tools', 'attr']
const PACKAGES = { docker: ['docker.io', 'docker-cli', ...OF_OTHER_MACHINES, ...COMMON], podman: ['podman', ...COMMON] }

export interface EngineMachine extends AsyncDisposable {
  /** The folder that is `/work` in the machine, where commands start. */
  readonly work: string
  /** The machine's control groups. */
  readonly groups: readonly string[]
  /** The arguments with which `bash` runs a command in the machine. */
  enter(...command: string[]): string[]
}

const filesOf = (engine: EngineName): string =>
  sharedCache(`${engine}-${hash('sha256', PACKAGES[engine].join()).slice(0, 12)}`)

export const whyNoEngine = (): string | undefined => whyNoCluster() ?? whyNoDebianRoot()

export const hasEngine = (engine: EngineName): boolean =>
  [filesOf(engine), nodeImageArchive(), buildInputs(), ...baseImages()].every(existsSync)

/** Also provides the node image and busybox. */
export function ensureEngine(engine: EngineName): void {
  const why = whyNoEngine()
  for (const tool of why === undefined ? [ensureContainers(), ensureKubectl(ROOT)] : [{ skipped: why }])
    if (typeof tool === 'object' && 'skipped' in tool) throw new Error(`${engine} cannot run here: ${tool.skipped}`)
  ensureNodeImage()
  if (existsSync(filesOf(engine))) return
  using work = mkdtempDisposableSync(`${filesOf(engine)}-`)
  unpackDebianRoot(join(work.path, 'root'), PACKAGES[engine])
  moveOnce(join(work.path, 'root'), filesOf(engine))
}

/** The machine has kubectl, helm, the image `busybox:1.35`, and the built package as if it were installed from `/work/release`. */
export async function startEngineMachine(engine: EngineName, folders: readonly string[] = []): Promise<EngineMachine> {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-engine-'))
  const work = join(dir, 'work')
  installKobe(work)
  const args = [MACHINE, 'run', dir, engine, filesOf(engine), dirname(nodeImageArchive()), ...folders]
  const child = spawn('bash', args, { detached: true, stdio: ['pipe', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  await Promise.race([once(child.stdout, 'data'), exited])
  if (child.exitCode !== null) throw new Error(`${engine} did not start; see the lines above`)
  const enter = (...command: string[]): string[] => [MACHINE, 'enter', dir, ...command]
  execFileSync('bash', enter(engine, 'load', '--input', baseImages()[0] ?? ''), { stdio: 'pipe' })
  return {
    work,
    groups: readFileSync(join(dir, 'cgroups'), 'utf8').trim().split('\n'),
    enter,
    async [Symbol.asyncDispose]() {
      child.stdin.end()
      await exited
    },
  }
}

/** Makes the package expect the tests' node image. */
function setDefaultKubernetes(kobe: string): void {
  const assignment = (version: string): string => `DEFAULT_KUBERNETES = patchOf("${minorOf(version)}")`
  for (const file of globSync(join(kobe, 'dist', '**', '*.js'))) {
    const code = readFileSync(file, 'utf8')
    if (code.includes(assignment(DEFAULT_KUBERNETES)))
      writeFileSync(file, code.replace(assignment(DEFAULT_KUBERNETES), assignment(nodeKubernetes())))
  }
}

export function installKobe(work: string): void {
  const [kobe, release] = [join(work, 'kobe'), join(work, 'release')]
  for (const name of ['package.json', 'bin', 'deploy', 'docs', 'examples'])
    cpSync(join(ROOT, name), join(kobe, name), { recursive: true })
  copyBuildTo(kobe)
  setDefaultKubernetes(kobe)
  cpSync(process.execPath, join(work, 'bin', 'node'))
  for (const name of ['kubectl', 'helm'])
    cpSync(join(ROOT, '.cache', 'tools', name), join(work, 'bin', name), { dereference: true })
  symlinkSync('../kobe/bin/kobe.js', join(work, 'bin', 'kobe'))
  writeFileSync(join(work, '.dockerignore'), 'bin\nkobe\nrelease\n')
  mkdirSync(release)
  // Engines tell compression by the content, and compressing would take longer than most tests.
  symlinkSync(nodeImageArchive(), join(release, NODE_IMAGE_FILE))
  writeFileSync(
    join(release, 'SHA256SUMS'),
    `${hash('sha256', readFileSync(nodeImageArchive()))}  ${NODE_IMAGE_FILE}\n`,
  )
  writeFileSync(join(kobe, 'release-source'), '/work/release\n')
}
