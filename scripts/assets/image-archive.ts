/** Container images without a container engine: an archive as `docker save` writes it, from a folder with the files. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export interface ImageOptions {
  /** The folder that becomes the root of the image. */
  readonly files: string
  readonly archive: string
  /** The full name, such as `docker.io/library/busybox:1.35`. */
  readonly name: string | readonly string[]
  /** `Entrypoint`, `Cmd`, `Env`, `Volumes` ... */
  readonly config: Readonly<Record<string, unknown>>
}

const PATH = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

export function packImage({ files, archive, name, config }: ImageOptions): void {
  const work = mkdtempSync(`${archive}-`)
  try {
    const layer = join(work, 'layer.tar')
    execFileSync('tar', ['-C', files, '--numeric-owner', '--owner=0', '--group=0', '-cf', layer, '.'])
    const digest = execFileSync('sha256sum', [layer], { encoding: 'utf8' }).split(' ')[0]
    writeFileSync(
      join(work, 'config.json'),
      JSON.stringify({
        architecture: 'amd64',
        os: 'linux',
        config: { Env: [PATH], ...config },
        rootfs: { type: 'layers', diff_ids: [`sha256:${digest}`] },
      }),
    )
    const manifest = [{ Config: 'config.json', RepoTags: [name].flat(), Layers: ['layer.tar'] }]
    writeFileSync(join(work, 'manifest.json'), JSON.stringify(manifest))
    execFileSync('tar', ['-C', work, '-cf', `${archive}.new`, 'manifest.json', 'config.json', 'layer.tar'])
    renameSync(`${archive}.new`, archive)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
