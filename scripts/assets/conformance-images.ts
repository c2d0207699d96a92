/**
 * Stand-ins for the images of the conformance suite, under the names in test/utils/image/manifest.go of Kubernetes. The suite's own
 * programs are built from its source. Debian's programs replace the rest, and busybox's web server plays nginx.
 */
import { execFileSync } from 'node:child_process'
import {
  appendFileSync,
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import { sha256Hex } from '../../src/base/sha256.ts'
import { sharedCache } from './cache.ts'
import { ensureContainers, unpackBusybox } from './containers.ts'
import { unpackPackages } from './debian.ts'
import { packImage } from './image-archive.ts'
import { ensureEtcd, ensureProgram, kubernetesSource, RECORDED_VERSION } from './kubernetes-from-source.ts'

const E2E = 'registry.k8s.io/e2e-test-images'
const PROGRAMS = 'k8s.io/kubernetes/test/images'

/** By archive. */
const NAMES = {
  busybox: [`${E2E}/busybox:1.37.0-1`, `${E2E}/glibc-dns-testing:2.0.0`],
  agnhost: [`${E2E}/agnhost:2.63.0`, `${E2E}/agnhost:2.55`],
  pause: ['registry.k8s.io/pause:3.10.2'],
  web: [`${E2E}/nginx:1.15-4`, `${E2E}/nginx:1.27-0`, `${E2E}/nautilus:1.8`],
  nonewprivs: [`${E2E}/nonewprivs:1.4`],
  'sample-apiserver': [`${E2E}/sample-apiserver:1.29.2`],
  // The second replaces the members' usual stand-in. With etcd 3.4, their API server fails watches that name no resourceVersion.
  etcd: ['registry.k8s.io/etcd:3.6.8-0', 'registry.k8s.io/etcd:3.6.5-0'],
}
export const CONFORMANCE_IMAGES = Object.values(NAMES).flat()

/** Each package with the program that is taken from it, and that program's name in the images. */
const TOOLS = [
  ['bash=5.2.15-2+b13', 'bin/bash', 'bash'],
  ['curl=7.88.1-10+deb12u15', 'usr/bin/curl', 'curl'],
  ['bind9-dnsutils=1:9.18.49-1~deb12u3', 'usr/bin/dig', 'dig'],
  ['bind9-dnsutils=1:9.18.49-1~deb12u3', 'usr/bin/nslookup', 'nslookup'],
  ['netcat-openbsd=1.219-1', 'bin/nc.openbsd', 'nc'],
  ['iproute2=6.1.0-3', 'bin/ss', 'ss'],
  ['libc-bin=2.36-9+deb12u15', 'usr/bin/getent', 'getent'],
] as const
const LOADER = 'lib64/ld-linux-x86-64.so.2'
const LIBRARIES = 'lib/x86_64-linux-gnu'

/** Returns the archives. @throws Error if a program cannot be fetched or built */
export function ensureConformanceImages(): string[] {
  const dir = sharedCache(`conformance-images-${sha256Hex(readFileSync(import.meta.filename, 'utf8')).slice(0, 12)}`)
  if (!existsSync(dir)) {
    const packages = [...new Set(TOOLS.map(([name]) => name))]
    unpackPackages(dir, [...packages, ...librariesOf(packages)], packAll)
  }
  return Object.keys(NAMES).map((name) => join(dir, `${name}.tar`))
}

function librariesOf(packages: readonly string[]): string[] {
  const others = ['recommends', 'suggests', 'conflicts', 'breaks', 'replaces', 'enhances'].map((kind) => `--no-${kind}`)
  const names = packages.map((name) => name.replace(/=.*/, ''))
  const tree = execFileSync('apt-cache', ['depends', '--recurse', ...others, ...names], { encoding: 'utf8' })
  return (tree.match(/^(lib|zlib|bind9-libs)[^\s:]*$/gm) ?? []).filter((name) => !names.includes(name))
}

function folderOf(tool: string | { readonly skipped: string }): string {
  if (typeof tool !== 'string') throw new Error(tool.skipped)
  return tool
}

/** `debian` has the unpacked packages, and gets the archives. */
function packAll(debian: string): void {
  const files = join(debian, 'image')
  const add = (from: string, to: string): void => cpSync(realpathSync(from), join(files, to), { recursive: true })
  const pack = (name: keyof typeof NAMES, config: Record<string, unknown>, fill: () => void): void => {
    unpackBusybox(join(folderOf(ensureContainers()), 'bin', 'busybox'), files)
    appendFileSync(join(files, 'etc', 'passwd'), 'nobody:x:65534:65534:nobody:/home:/bin/false\n')
    fill()
    packImage({ files, archive: join(debian, `${name}.tar`), name: NAMES[name], config })
    rmSync(files, { recursive: true })
  }
  const source = join(kubernetesSource(RECORDED_VERSION), 'test', 'images')
  pack('busybox', { Cmd: ['sh'] }, () => {
    addTools(debian, files)
    // Specs expect busybox's messages from /bin/sh. Its `sh` drops variables with a dash in their name, which others expect to see.
    add(join(files, 'bin', 'bash'), 'usr/local/bin/sh')
  })
  pack('agnhost', { Entrypoint: ['/agnhost'], Cmd: ['pause'] }, () => {
    addTools(debian, files)
    // The shell of Debian's busybox would prefer its own `nc`.
    rmSync(join(files, 'bin', 'sh'))
    symlinkSync('bash', join(files, 'bin', 'sh'))
    add(ensureProgram(RECORDED_VERSION, `${PROGRAMS}/agnhost`), 'agnhost')
    symlinkSync('agnhost', join(files, 'agnhost-2'))
    mkdirSync(join(files, 'uploads'))
    for (const name of ['localhost.crt', 'localhost.key']) add(join(source, 'agnhost', 'porter', name), name)
  })
  pack('pause', { Entrypoint: untilStopped('sleep infinity') }, () => undefined)
  pack('web', { Cmd: untilStopped('httpd -f -h /html') }, () => {
    add(join(source, 'nautilus', 'html', 'data.json'), 'html/data.json')
    writeFileSync(join(files, 'html', 'index.html'), 'It works.\n')
  })
  pack('nonewprivs', { Cmd: ['/nnp'] }, () => {
    add(ensureProgram(RECORDED_VERSION, `${PROGRAMS}/nonewprivs`), 'nnp')
    chmodSync(join(files, 'nnp'), 0o6755)
  })
  // The real image is of 1.29. This build would wait for a kind that Kubernetes 1.34 does not serve.
  pack(
    'sample-apiserver',
    { Entrypoint: ['/sample-apiserver', '--disable-admission-plugins=MutatingAdmissionPolicy'] },
    () => add(ensureProgram(RECORDED_VERSION, 'k8s.io/sample-apiserver'), 'sample-apiserver'),
  )
  pack('etcd', {}, () => add(ensureEtcd(), 'usr/local/bin/etcd'))
}

/** The first process of a container ignores SIGTERM unless it handles it. */
const untilStopped = (command: string): string[] => ['sh', '-c', `trap 'exit 0' TERM INT; ${command} & wait`]

function addTools(debian: string, files: string): void {
  const loader = join(debian, LIBRARIES, basename(LOADER))
  const search = [join(debian, LIBRARIES), join(debian, 'usr', LIBRARIES)].join(':')
  cpSync(loader, join(files, LOADER))
  for (const [, path, name] of TOOLS) {
    // Copying onto one of busybox's links would overwrite busybox.
    rmSync(join(files, 'bin', name), { force: true })
    cpSync(join(debian, path), join(files, 'bin', name))
    const listed = execFileSync(loader, ['--library-path', search, '--list', join(debian, path)], { encoding: 'utf8' })
    for (const [, library = ''] of listed.matchAll(/=> (\S+)/g)) {
      cpSync(realpathSync(library), join(files, LIBRARIES, basename(library)))
    }
  }
  writeFileSync(join(files, 'etc', 'nsswitch.conf'), 'hosts: files dns\n')
}
