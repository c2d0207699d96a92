/** The image of this checkout, two later "versions" of it, and their way onto the nodes of a test cluster. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { digestOfFiles } from '../../../scripts/assets/cache.ts'
import { buildImage } from '../../../scripts/image/build-image.ts'
import { ensureImage } from '../../../scripts/image/checkout-image.ts'
import { KOBE_VERSION } from '../../../src/version.ts'
import { ok } from '../run.ts'
import type { RealCluster } from './real-cluster.ts'

/** It fails if no file has the text. */
const edit = (text: string, edited: string): string => `grep -rl '${text}' . | xargs sed -i 's/${text}/${edited}/'`

/** By tag: the edit that makes it another version. */
const VERSIONS = {
  next: edit(`"${KOBE_VERSION}"`, `"${KOBE_VERSION}-next"`),
  rerendered: edit('exec k3s', 'true; &'),
}

/** Returns the archive of `localhost/kobe:<tag>`. */
export function ensureLaterImage(tag: keyof typeof VERSIONS): string {
  const current = ensureImage()
  const context = join(dirname(current), `${tag}-${digestOfFiles([import.meta.filename])}`)
  const archive = `${context}.tar`
  if (existsSync(archive)) return archive
  mkdirSync(context, { recursive: true })
  const lines = ['ARG BASE', 'FROM $BASE', 'USER 0', `RUN cd /opt/kobe/dist && ${VERSIONS[tag]}`, 'USER 65532:65532']
  writeFileSync(join(context, 'Dockerfile'), lines.join('\n'))
  buildImage({ context, base: `docker-archive:${current}`, tag: `localhost/kobe:${tag}`, archive })
  return archive
}

/** Returns the archives, that of this checkout first. */
export const ensureImages = (): [string, ...string[]] => [
  ensureImage(),
  ensureLaterImage('next'),
  ensureLaterImage('rerendered'),
]

/** containerd's client, on a node. */
export function ctr(cluster: RealCluster, node: string, ...args: string[]): Promise<string> {
  const pid = readFileSync(join(dirname(cluster.kubeconfigPath), node, 'pid'), 'utf8').trim()
  return ok('nsenter', ['--target', pid, '--mount', '--pid', 'ctr', '-n', 'k8s.io', ...args], { timeoutMs: 300_000 })
}
