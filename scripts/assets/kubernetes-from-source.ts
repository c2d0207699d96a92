/**
 * Builds kube-apiserver, kube-controller-manager and etcd of the version whose answers are recorded for conformance, from their Go
 * modules, into the cache that all checkouts share. Only recordings need them: `npm run assets -- source`, about 15 minutes on two
 * cores once, no time afterwards. The upstream e2e suite of that version and the programs of its images are built the same way, by
 * `npm run conformance -- upstream` and `-- vkobe`.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync } from 'node:fs'
import { basename, join } from 'node:path'
import { sharedCache } from './cache.ts'

export const RECORDED_VERSION = '1.36.3'
const [MAJOR, MINOR] = RECORDED_VERSION.split('.')

interface Program {
  readonly name: string
  readonly module: 'kubernetes' | 'etcd'
  readonly package: string
  /** What `--version` must print, if the program has that flag. */
  readonly version?: string
  /** Default `build`. */
  readonly command?: readonly string[]
}

const ETCD: Program = {
  name: 'etcd',
  module: 'etcd',
  package: 'go.etcd.io/etcd/server/v3',
  version: 'etcd Version: 3.6.16',
}

const PROGRAMS: readonly Program[] = [
  {
    name: 'kube-apiserver',
    module: 'kubernetes',
    package: 'k8s.io/kubernetes/cmd/kube-apiserver',
    version: `Kubernetes v${RECORDED_VERSION}`,
  },
  {
    name: 'kube-controller-manager',
    module: 'kubernetes',
    package: 'k8s.io/kubernetes/cmd/kube-controller-manager',
    version: `Kubernetes v${RECORDED_VERSION}`,
  },
  ETCD,
]

const E2E_SUITE: Program = {
  name: 'e2e.test',
  module: 'kubernetes',
  package: 'k8s.io/kubernetes/test/e2e',
  version: `v${RECORDED_VERSION}`,
  command: ['test', '-c', '-vet=off'],
}

/** Unoptimised code compiles much faster, and these programs are never measured. */
const COMPILE_FLAGS = ['-mod=mod', '-trimpath', '-gcflags', 'all=-N -l -dwarf=false']

const dir = (): string => sharedCache(RECORDED_VERSION)

/** The folder of the programs, or undefined when they were not built on this machine. */
export function recordedKubernetesDir(): string | undefined {
  return PROGRAMS.every(({ name }) => existsSync(join(dir(), name))) ? dir() : undefined
}

/** Returns the exit code. */
export function buildKubernetes(root: string): number {
  const ready = recordedKubernetesDir()
  if (ready !== undefined) {
    for (const program of PROGRAMS) verify(program, join(ready, program.name))
    console.log(`Kubernetes ${RECORDED_VERSION} is in ${ready}`)
    return 0
  }
  if (!hasGo()) return 1
  for (const program of PROGRAMS) build(program, root)
  console.log(`\nKubernetes ${RECORDED_VERSION} is in ${dir()}`)
  return 0
}

/** Returns the path of the upstream e2e suite, or undefined if it cannot be built. */
export const ensureE2eSuite = (root: string): string | undefined => ensure(E2E_SUITE, root)

/** Returns the path of a program that the suite runs in pods. @throws Error if it cannot be built */
export function ensureImageProgram(root: string, goPackage: string): string {
  const isEtcd = goPackage === ETCD.package
  const file = ensure(isEtcd ? ETCD : { name: basename(goPackage), module: 'kubernetes', package: goPackage }, root)
  if (file === undefined) throw new Error(`${goPackage} cannot be built without Go.`)
  return file
}

/** The folder with the source of Kubernetes, in Go's module cache. */
export function kubernetesSource(root: string): string {
  const options = { cwd: join(root, 'test', 'assets', 'kubernetes'), encoding: 'utf8' } as const
  return JSON.parse(execFileSync('go', ['mod', 'download', '-json', 'k8s.io/kubernetes'], options)).Dir
}

function ensure(program: Program, root: string): string | undefined {
  const file = join(dir(), program.name)
  if (existsSync(file)) return file
  if (!hasGo()) return undefined
  build(program, root)
  return file
}

function hasGo(): boolean {
  if (spawnSync('go', ['version']).status === 0) return true
  console.error(`Kubernetes ${RECORDED_VERSION} is built with Go, which is not on the PATH. Install Go 1.27.`)
  return false
}

function build(program: Program, root: string): void {
  mkdirSync(dir(), { recursive: true })
  console.log(`building ${program.name} ...`)
  // Build under a temporary name, so that an interrupted build is never mistaken for the program.
  const target = join(dir(), program.name)
  const stamp = 'k8s.io/component-base/version'
  // Without the stamps it reports v0.0.0-master, and kubectl and helm complain.
  const flags = `-s -w -X ${stamp}.gitVersion=v${RECORDED_VERSION} -X ${stamp}.gitMajor=${MAJOR} -X ${stamp}.gitMinor=${MINOR}`
  const { command = ['build'] } = program
  const args = [...command, ...COMPILE_FLAGS, '-ldflags', flags, '-o', `${target}.new`, program.package]
  execFileSync('go', args, {
    env: { ...process.env, CGO_ENABLED: '0' },
    cwd: join(root, 'test', 'assets', program.module),
    stdio: ['ignore', 'inherit', 'inherit'],
  })
  verify(program, `${target}.new`)
  renameSync(`${target}.new`, target)
}

function verify(program: Program, file: string): void {
  if (program.version === undefined) return
  const printed = execFileSync(file, ['--version'], { encoding: 'utf8' })
  if (!printed.includes(program.version)) throw new Error(`${program.name} --version printed ${printed.trim()}`)
  console.log(printed.trim().split('\n')[0])
}
