/** The image that k3s members run in tests: the stand-in, or the real one from an archive or a registry. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { GIVEN_CLUSTER, IS_CGROUP_V2, packsImages } from '../cluster/clusters.ts'
import { digestOfFiles, sharedCache } from './cache.ts'
import { baseImages } from './containers.ts'
import { packImage } from './image-archive.ts'
import { ensureK3sStandIn, type K3sImage, tagsOf } from './k3s-standin.ts'

/** The data folder is a volume, so images for the guest can be put there only when the container starts. */
const WRAPPER = `#!/bin/sh
mkdir -p /var/lib/rancher/k3s/agent/images && cp /preload/images/* /var/lib/rancher/k3s/agent/images && exec /bin/k3s "$@"
`

const RELEASES = ['v1.34.2+k3s1', 'v1.34.3+k3s1'] as const

export const NEEDS_CGROUP_V1 = 'the stand-in for k3s runs on cgroup v1 only; this machine has v2'

export function ensureK3sImage(env = process.env): K3sImage | { readonly skipped: string } {
  const { KOBE_K3S_IMAGE: image, KOBE_K3S_AIRGAP_IMAGES: airgap } = env
  const repository = image || (!packsImages() && 'rancher/k3s')
  if (GIVEN_CLUSTER && repository && !repository.endsWith('.tar')) return { repository, versions: RELEASES }
  if (!image) return IS_CGROUP_V2 ? { skipped: NEEDS_CGROUP_V1 } : ensureK3sStandIn()
  if (!existsSync(image) || !airgap || !existsSync(airgap)) {
    throw new Error(
      'The test cluster has no registry: KOBE_K3S_IMAGE must be an archive from `docker save rancher/k3s:<tag>`, and KOBE_K3S_AIRGAP_IMAGES the k3s-airgap-images archive of that release',
    )
  }
  return withPreloadedImages(image, [airgap, ...baseImages()])
}

function withPreloadedImages(source: string, images: readonly string[]): K3sImage {
  const read = (file: string) => JSON.parse(execFileSync('tar', ['-xOf', source, file], { encoding: 'utf8' }))
  const [{ Config, RepoTags, Layers }] = read('manifest.json')
  const version: string = RepoTags[0].split(':').at(-1).replace('-k3s', '+k3s')
  const archive = sharedCache(`k3s-${digestOfFiles([source, ...images])}.tar`)
  const image: K3sImage = { archive, repository: 'localhost/k3s', versions: [version, `${version}.next`] }
  if (existsSync(archive)) return image
  const work = mkdtempSync(`${archive}-`)
  try {
    const files = join(work, 'root')
    mkdirSync(join(files, 'preload', 'images'), { recursive: true })
    execFileSync('tar', ['-xf', source, '-C', work])
    for (const layer of Layers) execFileSync('tar', ['-xf', join(work, layer), '-C', files])
    for (const file of images) cpSync(file, join(files, 'preload', 'images', basename(file)))
    writeFileSync(join(files, 'preload', 'k3s'), WRAPPER, { mode: 0o755 })
    const { config } = JSON.parse(readFileSync(join(work, Config), 'utf8'))
    const Env = config.Env.map((variable: string) => variable.replace(/^PATH=/, 'PATH=/preload:'))
    packImage({ files, archive, name: tagsOf(image), config: { ...config, Env } })
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
  return image
}
