/**
 * Builds the programs of any release of Kubernetes from its Go module, into the cache that all checkouts share. All programs of a release
 * take about 20 minutes of CPU, once. Go's checksum database vouches for the sources.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { sharedCache } from './cache.ts'
import { goFlags, goModule } from './go-module.ts'

/** The release whose answers are recorded for conformance. */
export const RECORDED_VERSION = 'v1.36.3'

const ETCD = goModule('etcd', 'etcd', 1)
const RECORDED_PROGRAMS = ['kube-apiserver', 'kube-controller-manager']
const COMMANDS = 'k8s.io/kubernetes/cmd'

const dirOf = (version: string): string => sharedCache(`source-${version}`)

/** Returns the path of etcd 3.6. @throws Error if it cannot be built */
export function ensureEtcd(): string {
  const dir = ETCD.ensure((folder) => ETCD.build('go.etcd.io/etcd/server/v3', join(folder, 'etcd')))
  if (typeof dir !== 'string') throw new Error(dir.skipped)
  return join(dir, 'etcd')
}

/** Returns what `go mod download` says of the release's module. */
function download(version: string): { readonly Dir: string; readonly GoMod: string } {
  if (spawnSync('go', ['version']).status !== 0) throw new Error(`building Kubernetes ${version} needs Go on the PATH`)
  mkdirSync(dirOf(version), { recursive: true })
  const args = ['mod', 'download', '-json', `k8s.io/kubernetes@${version}`]
  return JSON.parse(execFileSync('go', args, { cwd: dirOf(version), encoding: 'utf8' }))
}

/** The folder with the source of Kubernetes, in Go's module cache. */
export const kubernetesSource = (version: string): string => download(version).Dir

/** The module takes its libraries from a folder that is not published with it. Each of them is published on its own, as `v0.MINOR.PATCH`. */
function writeModule(version: string): void {
  const libraries = readFileSync(download(version).GoMod, 'utf8').match(/\S+(?= => \.\/staging\/)/g) ?? []
  const replaced = libraries.map((name) => `replace ${name} => ${name} ${version.replace('v1.', 'v0.')}`)
  const lines = ['module kobe.test/kubernetes', 'go 1.27', `require k8s.io/kubernetes ${version}`, ...replaced]
  writeFileSync(join(dirOf(version), 'go.mod'), `${lines.join('\n')}\n`)
}

/** Without these, a program reports v0.0.0-master. */
function stampsOf(version: string): string[] {
  const stamps = Object.entries({ gitVersion: version, gitMajor: 1, gitMinor: version.split('.')[1] })
  return ['k8s.io/component-base/version', 'k8s.io/client-go/pkg/version'].flatMap((goPackage) =>
    stamps.map(([name, value]) => `-X ${goPackage}.${name}=${value}`),
  )
}

/** Returns the path of the program that a package makes, or of its test suite. @throws Error if it cannot be built */
export function ensureProgram(version: string, goPackage: string, kind: 'program' | 'test' = 'program'): string {
  const file = join(dirOf(version), `${basename(goPackage)}${kind === 'test' ? '.test' : ''}`)
  if (existsSync(file)) return file
  if (!existsSync(join(dirOf(version), 'go.mod'))) writeModule(version)
  console.error(`Building ${basename(file)} ${version}, once for this machine. This can take 10 minutes of CPU.`)
  const command = kind === 'test' ? ['test', '-c', '-vet=off'] : ['build']
  // An interrupted build must never be mistaken for the program.
  const partial = `${file}.${process.pid}`
  execFileSync('go', [...command, '-mod=mod', ...goFlags(stampsOf(version)), '-o', partial, goPackage], {
    env: { ...process.env, CGO_ENABLED: '0' },
    cwd: dirOf(version),
    stdio: ['ignore', 2, 2],
  })
  renameSync(partial, file)
  return file
}

export const ensureCommand = (version: string, name: string): string => ensureProgram(version, `${COMMANDS}/${name}`)

/** Returns the path of the upstream e2e suite. @throws Error if it cannot be built */
export const ensureE2eSuite = (): string => ensureProgram(RECORDED_VERSION, 'k8s.io/kubernetes/test/e2e', 'test')

/** The folder of the recorded release's API server and controller manager and of etcd, or undefined if they are not built. */
export function recordedKubernetesDir(): string | undefined {
  const dir = dirOf(RECORDED_VERSION)
  return [...RECORDED_PROGRAMS, 'etcd'].every((name) => existsSync(join(dir, name))) ? dir : undefined
}

/** Returns the folder of `recordedKubernetesDir`. @throws Error if a program cannot be built */
export function ensureRecordedKubernetes(): string {
  for (const name of RECORDED_PROGRAMS) ensureCommand(RECORDED_VERSION, name)
  copyFileSync(ensureEtcd(), join(dirOf(RECORDED_VERSION), 'etcd'))
  return dirOf(RECORDED_VERSION)
}
