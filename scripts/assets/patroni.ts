/** The image `patroni:test` for test clusters: Debian's Patroni, PostgreSQL and Python. */
import { existsSync, globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { unpackPackages, withDependencies } from './debian.ts'
import { packImage } from './image-archive.ts'

/** Raise the number when the image changes. */
export const patroniImage = (): string => sharedCache('patroni-1.tar')

/** Most of the size, for compiling queries and for Debian's own scripts. */
const UNUSED = /^(libllvm|libz3|perl|libperl|locales)/

export function ensurePatroniImage(): void {
  if (existsSync(patroniImage())) return
  const files = sharedCache('patroni-files')
  const packages = withDependencies(['patroni', 'python3-kubernetes', 'postgresql', 'dash', 'coreutils', 'libc-bin'])
  try {
    unpackPackages(
      files,
      packages.filter((name) => !UNUSED.test(name)),
    )
    mkdirSync(join(files, 'etc'), { recursive: true })
    writeFileSync(join(files, 'etc/passwd'), 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/data:/bin/sh\n')
    const [programs] = globSync('usr/lib/postgresql/*/bin', { cwd: files })
    const config = { Env: [`PATH=/${programs}:/usr/bin:/bin`, 'LC_ALL=C.UTF-8'] }
    packImage({ files, archive: patroniImage(), name: 'docker.io/library/patroni:test', config })
  } finally {
    rmSync(files, { recursive: true, force: true })
  }
}
