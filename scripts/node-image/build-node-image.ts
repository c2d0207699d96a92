/** Builds `deploy/node-image` without an engine, for releases and tests. It needs root. */

import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, globSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { KUBERNETES_PROGRAMS } from '../../src/backends/embedded/container-engine/kubernetes-programs.ts'
import { copyRecipeTo, nodeImageName } from '../../src/backends/embedded/container-engine/node-image.ts'
import { runtimeComponent } from '../archive/build-archive.ts'
import { sharedCache } from '../assets/cache.ts'
import { licensesOf } from '../assets/debian-root.ts'
import type { Component } from '../bundle/libraries.ts'
import { buildImage } from '../image/build-image.ts'
import { ensureBuildInputs, kubernetesPrefix } from './build-inputs.ts'

export const nodeImageArchive = (): string => sharedCache(`node-image-${nodeImageName('').split(':').at(-1)}.tar`)

export function ensureNodeImage(): void {
  const inputs = ensureBuildInputs()
  if (!existsSync(nodeImageArchive())) build(inputs, nodeImageArchive())
}

function build(inputs: string, archive: string): void {
  using context = mkdtempDisposableSync(`${archive}-`)
  copyRecipeTo(context.path)
  for (const program of KUBERNETES_PROGRAMS)
    cpSync(join(kubernetesPrefix(), 'bin', program), join(context.path, program), { dereference: true })
  buildImage({
    context: context.path,
    base: `docker-archive:${join(inputs, 'base.tar')}`,
    tag: nodeImageName(''),
    archive,
    squash: true,
  })
}

/** Uses no cached package of Debian. Returns the packages in the image. @throws Error if this machine cannot build it */
export function buildNodeImage(archive: string): Component[] {
  using work = mkdtempDisposableSync(`${archive}-`)
  build(ensureBuildInputs(join(work.path, 'inputs')), archive)
  return [
    ...debianComponents(archive, work.path),
    condaComponent(kubernetesPrefix(), 'kubernetes-node'),
    condaComponent(kubernetesPrefix(), 'kubernetes-server'),
    runtimeComponent('linux-amd64'),
  ]
}

function debianComponents(archive: string, root: string): Component[] {
  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd: root, encoding: 'utf8' })
  run('tar', '-xf', archive)
  run(
    'tar',
    '-xf',
    JSON.parse(readFileSync(join(root, 'manifest.json'), 'utf8'))[0].Layers[0],
    'var/lib/dpkg',
    'usr/share/doc',
  )
  return [...run('dpkg-query', '--admindir=var/lib/dpkg', '--show').matchAll(/^([^:\s]+)\S*\t(.+)/gm)].map(
    ([, name = '', version = '']) => ({
      type: 'library',
      name,
      version,
      purl: `pkg:deb/debian/${name}@${encodeURIComponent(version)}?distro=debian-13`,
      licenses: licensesOf(root, name).map((license) => ({ license: { name: license } })),
    }),
  )
}

function condaComponent(prefix: string, name: string): Component {
  const [record = ''] = globSync(join(prefix, 'conda-meta', `${name}-[0-9]*.json`))
  const { version, build, license } = JSON.parse(readFileSync(record, 'utf8'))
  const purl = `pkg:conda/${name}@${version}?build=${build}&channel=conda-forge`
  return { type: 'application', name, version, purl, licenses: [{ expression: license }] }
}
