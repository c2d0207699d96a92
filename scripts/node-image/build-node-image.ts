/** Builds `deploy/node-image` without an engine, for releases and tests. It needs root. */

import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DEFAULT_KUBERNETES } from '../../src/api/kubernetes-versions.ts'
import {
  downloadProgram,
  KUBERNETES_PROGRAMS,
} from '../../src/backends/embedded/container-engine/kubernetes-programs.ts'
import { copyRecipeTo, nodeImageName } from '../../src/backends/embedded/container-engine/node-image.ts'
import { runtimeComponent } from '../archive/build-archive.ts'
import { sharedCache } from '../assets/cache.ts'
import { licensesOf } from '../assets/debian-root.ts'
import { programOf } from '../assets/kubernetes.ts'
import type { Component } from '../bundle/libraries.ts'
import { buildImage } from '../image/build-image.ts'
import { ensureBuildInputs, nodeKubernetes, packBase } from './build-inputs.ts'

const testImageName = (): string => nodeImageName('', nodeKubernetes())

export const nodeImageArchive = (): string => sharedCache(`node-image-${testImageName().split(':').at(-1)}.tar`)

export function ensureNodeImage(): void {
  const inputs = ensureBuildInputs()
  if (existsSync(nodeImageArchive())) return
  using context = mkdtempDisposableSync(`${nodeImageArchive()}-`)
  for (const program of KUBERNETES_PROGRAMS) cpSync(programOf(nodeKubernetes(), program), join(context.path, program))
  build(context.path, join(inputs, 'base.tar'), testImageName(), nodeImageArchive())
}

/** `context` has the programs of Kubernetes. */
function build(context: string, base: string, tag: string, archive: string): void {
  copyRecipeTo(context)
  buildImage({ context, base: `docker-archive:${base}`, tag, archive, squash: true })
}

/**
 * Builds the image of a release, with Kubernetes' own programs, because those of the tests are not optimised. It uses no cached package of
 * Debian. Returns the packages in the image. @throws Error if this machine cannot build it
 */
export async function buildNodeImage(archive: string): Promise<Component[]> {
  using work = mkdtempDisposableSync(`${archive}-`)
  const [context, base] = [join(work.path, 'context'), join(work.path, 'base.tar')]
  mkdirSync(context)
  const release = { version: DEFAULT_KUBERNETES, architecture: 'amd64' }
  const quietly = { signal: new AbortController().signal, progress: () => undefined }
  for (const program of KUBERNETES_PROGRAMS) await downloadProgram(join(context, program), release, quietly)
  packBase(work.path, base)
  build(context, base, nodeImageName(''), archive)
  return [...debianComponents(archive, work.path), KUBERNETES, runtimeComponent('linux-amd64')]
}

const KUBERNETES: Component = {
  type: 'application',
  name: 'kubernetes',
  version: DEFAULT_KUBERNETES,
  purl: `pkg:golang/k8s.io/kubernetes@${DEFAULT_KUBERNETES}`,
  licenses: [{ expression: 'Apache-2.0' }],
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
