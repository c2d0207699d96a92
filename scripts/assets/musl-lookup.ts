/** A program that resolves names with musl, as programs on Alpine do. musl and the compiler come from Debian packages. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, globSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { unpackPackages } from './debian.ts'

const MUSL = '1.2.3-1'
const PACKAGES = [`musl=${MUSL}`, `musl-dev=${MUSL}`, 'tcc=0.9.27+git20200814.62c30a4a-1']
const SOURCE = join(import.meta.dirname, '..', '..', 'test', 'assets', 'musl-lookup', 'lookup.c')

/** Returns a folder in which `./libc.so ./lookup NAME` prints the addresses of a name. */
export function muslLookup(): string {
  const dir = sharedCache(`musl-lookup-${MUSL}`)
  if (!existsSync(dir)) unpackPackages(dir, PACKAGES, compile)
  return join(dir, 'out')
}

function compile(root: string): void {
  const found = (pattern: string): string => globSync(join(root, pattern))[0] ?? pattern
  const [out, libc] = [join(root, 'out'), found('lib/*-musl/libc.so')]
  mkdirSync(out)
  cpSync(libc, join(out, 'libc.so'))
  const inputs = [found('usr/lib/*-musl/crt1.o'), SOURCE, libc]
  const flags = ['-nostdinc', '-nostdlib', `-I${found('usr/include/*-musl')}`, '-o', join(out, 'lookup')]
  execFileSync(join(root, 'usr', 'bin', 'tcc'), [...flags, ...inputs])
}
