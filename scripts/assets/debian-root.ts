/** A root file system of Debian 13, whichever release this machine has. Packages are only unpacked, so none of their scripts runs. */
import { execFileSync } from 'node:child_process'
import {
  existsSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { hasDebianPackages } from './debian.ts'

const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg'
const SUITES = { '/debian/': 'trixie', '/debian-security/': 'trixie-security' }
const BASE = ['base-files', 'bash', 'busybox', 'ca-certificates', 'coreutils', 'iptables', 'mount', 'netbase']

const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' })

/** The packages come from the mirrors that this machine uses. */
export function sources(): string[] {
  const mirrors = run('apt-get', 'indextargets', '--no-release-info', '--format', '$(REPO_URI)').split('\n')
  return Object.entries(SUITES).flatMap(([ending, suite]) => {
    const mirror = mirrors.find((url) => url.endsWith(ending))
    return mirror === undefined ? [] : `deb [arch=amd64 signed-by=${KEYRING}] ${mirror} ${suite} main\n`
  })
}

export function whyNoDebianRoot(): string | undefined {
  const isPossible = process.arch === 'x64' && hasDebianPackages() && existsSync(KEYRING) && sources().length === 2
  return isPossible
    ? undefined
    : 'it needs Debian on amd64, with the main and security archives among the sources of apt'
}

/** Fills `root` with a shell, the packages and their dependencies. */
export function unpackDebianRoot(root: string, packages: readonly string[]): void {
  using work = mkdtempDisposableSync(`${root}-apt-`)
  for (const file of download(work.path, [...BASE, ...packages])) run('dpkg-deb', '--extract', file, root)
  configure(root)
}

export function download(work: string, packages: readonly string[]): string[] {
  for (const folder of ['lists/partial', 'archives/partial', 'none']) mkdirSync(join(work, folder), { recursive: true })
  writeFileSync(join(work, 'sources.list'), sources().join(''))
  writeFileSync(join(work, 'status'), '')
  // The hooks of this machine concern its own packages.
  writeFileSync(join(work, 'apt.conf'), '#clear APT::Update::Post-Invoke;\n#clear APT::Update::Post-Invoke-Success;\n')
  const options = Object.entries({
    'Dir::Etc::SourceList': join(work, 'sources.list'),
    'Dir::Etc::SourceParts': join(work, 'none'),
    'Dir::State': work,
    'Dir::State::status': join(work, 'status'),
    'Dir::Cache': work,
    // Container images of Debian save space in these two ways, which makes apt several times slower.
    'Dir::Cache::pkgcache': 'pkgcache.bin',
    'Acquire::GzipIndexes': 'false',
    'Acquire::Languages': 'none',
    'Acquire::Retries': '3',
    'Acquire::IndexTargets::deb::DEP-11::DefaultEnabled': 'false',
  }).flatMap(([name, value]) => ['-o', `${name}=${value}`])
  const apt = (...args: string[]) => run('apt-get', '-qq', '-c', join(work, 'apt.conf'), ...options, ...args)
  apt('update', '--error-on=any')
  apt('install', '--download-only', '--no-install-recommends', ...packages)
  return globSync(join(work, 'archives', '*.deb')).sort()
}

/** Does what the scripts of the base packages would. */
function configure(root: string): void {
  const link = (target: string, name: string): void => {
    if (!['bin', 'sbin'].some((folder) => existsSync(join(root, 'usr', folder, name))))
      symlinkSync(target, join(root, 'usr', 'bin', name))
  }
  link('bash', 'sh')
  for (const tool of ['iptables', 'ip6tables'])
    for (const ending of ['', '-save', '-restore']) link('../sbin/xtables-nft-multi', tool + ending)
  for (const name of 'awk find grep gzip hostname ip ps sed tar vi wget which xargs'.split(' ')) link('busybox', name)
  const authorities = globSync(join(root, 'usr/share/ca-certificates/mozilla/*.crt')).sort()
  const files = {
    'ssl/certs/ca-certificates.crt': authorities.map((file) => readFileSync(file, 'utf8')).join('\n'),
    passwd: 'root:x:0:0:root:/root:/bin/bash\n',
    group: 'root:x:0:\n',
    'nsswitch.conf': 'hosts: files dns\n',
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, 'etc', name), text)
  run(
    'rm',
    '-rf',
    ...['var/run', 'usr/share/man', 'usr/share/locale', 'usr/share/info'].map((path) => join(root, path)),
  )
  symlinkSync('../run', join(root, 'var', 'run'))
}

/** A copyright file in free text names its licenses only by the paths of their texts, if at all. */
export function licensesOf(root: string, name: string): string[] {
  const path = `/usr/share/doc/${name}/copyright`
  const text = readFileSync(join(root, path), 'utf8')
  const named = text.match(/(?<=^License: *)\S.*/gm) ?? text.match(/(?<=common-licenses\/)[\w.-]*\w/g)
  return [...new Set(named ?? [`see ${path}`])]
}
