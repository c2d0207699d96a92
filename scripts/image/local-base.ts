/** A base image for machines without a registry: this Node.js, its libraries, npm and busybox, laid out as in Node's image. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { ensureContainers, unpackBusybox } from '../assets/containers.ts'
import { packImage } from '../assets/image-archive.ts'
import { ensureKubectl } from '../assets/kubectl.ts'

export const LOCAL_BASE = 'localhost/kobe-base:local'
const SYSTEM_CAS = '/etc/ssl/certs/ca-certificates.crt'
const NPM_CACHE = '/npm-cache'

const output = (program: string, ...args: string[]): string => execFileSync(program, args, { encoding: 'utf8' }).trim()

const copyInto = (files: string, from: string, to = from): void =>
  cpSync(realpathSync(from), join(files, to), { recursive: true })

/** Fills the folder with busybox, this Node.js and its libraries. */
function unpackNode(files: string): void {
  const containers = ensureContainers()
  if (typeof containers !== 'string') throw new Error(`${containers.skipped}. Name a base image with --base`)
  unpackBusybox(join(containers, 'bin', 'busybox'), files)
  copyInto(files, process.execPath, '/usr/local/bin/node')
  // The Dockerfile would download Helm, and this base is for machines that cannot.
  const tools = ensureKubectl(join(import.meta.dirname, '..', '..'))
  if ('helm' in tools && existsSync(tools.helm)) copyInto(files, tools.helm, '/usr/local/bin/helm')
  const libraries = output('ldd', process.execPath).match(/\/\S+/g) ?? []
  const standard = dirname(libraries.find((library) => basename(library) === 'libc.so.6') ?? '/lib/libc.so.6')
  // The native part of rolldown, which the build runs, also needs librt.
  for (const library of [...libraries, join(standard, 'librt.so.1')].filter((path) => existsSync(path))) {
    // The image has no ld.so.cache, so its loader would not find a library in another folder than that of libc.
    const isLoader = basename(library).startsWith('ld-')
    const path = isLoader ? library : join(standard, basename(library))
    copyInto(files, library, path)
    // Distributions ship libraries without debug information. A compiler that was built from source leaves 20 MB of it in libstdc++.
    execFileSync('strip', ['--strip-debug', join(files, path)])
  }
  symlinkSync('../bin', join(files, 'usr/bin'))
}

/** The volume that gives npm in this base the cache of this machine, so that a build downloads nothing twice. */
export function npmCacheVolume(): string {
  const cache = output('npm', 'config', 'get', 'cache')
  mkdirSync(cache, { recursive: true })
  return `${cache}:${NPM_CACHE}`
}

/** Returns the path of the archive, in `work`. */
export function packLocalBase(work: string): string {
  const files = join(work, 'base')
  unpackNode(files)
  copyInto(files, dirname(dirname(realpathSync(output('which', 'npm')))), '/usr/local/lib/node_modules/npm')
  symlinkSync('../lib/node_modules/npm/bin/npm-cli.js', join(files, 'usr/local/bin/npm'))
  if (existsSync(SYSTEM_CAS)) copyInto(files, SYSTEM_CAS)
  // Only the build stage sees these: npm reaches the registry as it does on this machine.
  const Env = [
    'PATH=/usr/local/bin:/bin',
    `NODE_EXTRA_CA_CERTS=${SYSTEM_CAS}`,
    `npm_config_cache=${NPM_CACHE}`,
    'npm_config_prefer_offline=true',
    `npm_config_registry=${output('npm', 'config', 'get', 'registry')}`,
  ]
  const archive = join(work, 'base.tar')
  packImage({ files, archive, name: LOCAL_BASE, config: { Env } })
  return archive
}
