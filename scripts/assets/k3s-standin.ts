/** Builds the image that stands in for `rancher/k3s` in tests (test/assets/k3s-standin). */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { sharedCache } from './cache.ts'
import { containersDir } from './containers.ts'
import { packImage } from './image-archive.ts'
import { kubernetesDir, PACKAGED_KUBERNETES } from './kubernetes.ts'

export interface K3sImage {
  /** Undefined if the cluster pulls the image. */
  readonly archive?: string
  readonly repository: string
  /** Two values of `cluster.version` that both resolve to this image, so that a pool can be upgraded. */
  readonly versions: readonly [string, string]
}

const SOURCE = join(import.meta.dirname, '..', '..', 'test', 'assets', 'k3s-standin')
const VERSIONS = ['v1.34.3+k3s1', 'v1.34.3+k3s2'] as const

/** The same configuration as in the real image. */
const CONFIG = {
  Env: ['PATH=/bin'],
  Entrypoint: ['/bin/k3s'],
  Cmd: ['agent'],
  Volumes: { '/var/lib/kubelet': {}, '/var/lib/rancher/k3s': {}, '/var/lib/cni': {}, '/var/log': {} },
}

/** Returns the stand-in, rebuilding it if its source has changed, or the reason why this machine cannot build it. */
export function ensureK3sStandIn(): K3sImage | { readonly skipped: string } {
  const [kubernetes, containers] = [kubernetesDir(PACKAGED_KUBERNETES), containersDir()]
  if (kubernetes === undefined || containers === undefined) {
    return { skipped: 'the k3s stand-in is built from the programs that `npm run assets` fetches' }
  }
  const name = `k3s-standin-${digestOf(kubernetes, containers)}`
  const archive = sharedCache(`${name}.tar`)
  // It is named like a mirror of the real image. The digest keeps builds apart on a cluster that several checkouts use.
  const image = { archive, repository: `localhost/${name}/rancher/k3s`, versions: VERSIONS }
  if (existsSync(archive)) return image
  if (spawnSync('go', ['version']).status !== 0) return { skipped: 'building the k3s stand-in needs Go on the PATH' }
  const files = mkdtempSync(`${archive}-`)
  try {
    execFileSync(join(SOURCE, 'rootfs.sh'), [files, kubernetes, containers])
    packImage({ files, archive, name: tagsOf(image), config: CONFIG })
  } finally {
    rmSync(files, { recursive: true, force: true })
  }
  return image
}

export const tagsOf = ({ repository, versions }: K3sImage): string[] =>
  versions.map((version) => `${repository}:${version.replace('+', '-')}`)

function digestOf(...programs: readonly string[]): string {
  const hash = createHash('sha256').update(JSON.stringify([programs, VERSIONS, CONFIG]))
  for (const file of globSync('*.{go,sh}', { cwd: SOURCE }).sort()) hash.update(readFileSync(join(SOURCE, file)))
  return hash.digest('hex').slice(0, 12)
}
