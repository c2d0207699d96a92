/** Prometheus from conda-forge, and promtool from Debian, because conda-forge's package has only the server. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { ensureConda } from './conda.ts'
import { hasDebianPackages, unpackPackages } from './debian.ts'

const VERSION = '2.34.0'
const SHA256 = '8fa3d0b91d722c2e98ce9f74f497f9e5a7134f60cd9454766a84bd887b948954'
const DEBIAN_PACKAGE = 'prometheus=2.42.0+ds-5+deb12u1'

const serverDir = (): string => sharedCache(`prometheus-${VERSION}`)
const debianRoot = (): string => join(sharedCache('promtool'), 'root')

export const prometheusPath = (): string => join(serverDir(), 'bin', 'prometheus')
export const promtoolPath = (): string => join(debianRoot(), 'usr', 'bin', 'promtool')

export const ensurePrometheus = (): unknown =>
  ensureConda({
    title: `Prometheus ${VERSION}`,
    dir: serverDir(),
    packages: [`prometheus[version='==${VERSION}',sha256=${SHA256}]`],
  })

export function ensurePromtool(): { readonly skipped: string } | undefined {
  if (existsSync(promtoolPath())) return undefined
  if (!hasDebianPackages()) return { skipped: 'promtool for tests is fetched by apt-get, which is not on the PATH' }
  unpackPackages(debianRoot(), [DEBIAN_PACKAGE])
  return undefined
}
