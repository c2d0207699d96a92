/**
 * What nodes of the test cluster need besides Kubernetes, from Debian packages in the cache that all checkouts share: containerd,
 * runc, packet filter tools; and the two images that every node has, `busybox` and `pause`, made from Debian's busybox.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { hasDebianPackages, unpackPackages } from './debian.ts'
import { packImage } from './image-archive.ts'

const CONTAINERD = '1.6.20'

const PACKAGES = [
  `containerd=${CONTAINERD}~ds1-1+deb12u3`,
  'runc=1.1.5+ds1-1+deb12u1',
  'iptables=1.8.9-2',
  'conntrack=1:1.4.7-1+b2',
  'busybox-static=1:1.35.0-4+deb12u1+b1',
  // Libraries of iptables and conntrack.
  'libip4tc2=1.8.9-2',
  'libip6tc2=1.8.9-2',
  'libxtables12=1.8.9-2',
  'libnftnl11=1.2.4-2',
  'libmnl0=1.0.4-3',
  'libnetfilter-conntrack3=1.0.9-3',
  'libnfnetlink0=1.0.2-2',
]

/** Raise the last number when the images change. */
const dir = (): string => sharedCache(`containers-${CONTAINERD}-2`)

/** Archives of the images that every node has. */
export const baseImages = (): readonly string[] =>
  ['busybox', 'pause'].map((name) => join(dir(), 'images', `${name}.tar`))

/** The folder of the programs, or undefined when they were not installed on this machine. */
export function containersDir(): string | undefined {
  return existsSync(dir()) ? dir() : undefined
}

/** Returns the folder of the programs, fetching them if needed, or the reason why this machine cannot get them. */
export function ensureContainers(): string | { readonly skipped: string } {
  if (existsSync(dir())) return dir()
  if (!hasDebianPackages()) {
    return { skipped: 'containerd for test clusters comes from Debian packages, and this is no Debian or Ubuntu' }
  }
  try {
    unpackPackages(dir(), PACKAGES, complete)
    return dir()
  } catch (error) {
    const why = error instanceof Error ? error.message.split('\n')[0] : String(error)
    return { skipped: `containerd for test clusters could not be fetched (${why})` }
  }
}

function complete(root: string): void {
  for (const tool of ['iptables', 'ip6tables']) {
    for (const name of [tool, `${tool}-save`, `${tool}-restore`]) {
      const link = join(root, 'usr', 'sbin', name)
      if (!existsSync(link)) symlinkSync('xtables-nft-multi', link)
    }
  }
  const files = join(root, 'busybox')
  unpackBusybox(placeBusybox(root), files)
  mkdirSync(join(root, 'images'))
  const [busybox, pause] = ['busybox', 'pause'].map((name) => join(root, 'images', `${name}.tar`)) as [string, string]
  packImage({ files, archive: busybox, name: 'docker.io/library/busybox:1.35', config: { Cmd: ['sh'] } })
  const config = { Entrypoint: ['sleep', 'infinity'], User: '65535:65535' }
  packImage({ files, archive: pause, name: 'registry.k8s.io/pause:3.10', config })
  rmSync(files, { recursive: true })
}

/** Debian 12 packs it as bin/busybox, where the tests look for it. Ubuntu 24.04 packs it below usr. */
export function placeBusybox(root: string): string {
  const program = join(root, 'bin', 'busybox')
  if (!existsSync(program)) cpSync(join(root, 'usr', 'bin', 'busybox'), program)
  return program
}

/** A file system of nothing but busybox. */
export function unpackBusybox(program: string, files: string): void {
  for (const folder of ['bin', 'etc', 'root']) mkdirSync(join(files, folder), { recursive: true })
  mkdirSync(join(files, 'tmp'))
  execFileSync('chmod', ['1777', join(files, 'tmp')])
  writeFileSync(join(files, 'etc', 'passwd'), 'root:x:0:0:root:/root:/bin/sh\n')
  cpSync(program, join(files, 'bin', 'busybox'))
  const applets = execFileSync(program, ['--list'], { encoding: 'utf8' }).trim().split('\n')
  for (const applet of applets.filter((name) => name !== 'busybox')) symlinkSync('busybox', join(files, 'bin', applet))
}
