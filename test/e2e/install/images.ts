/** The image of this checkout, two later "versions" of it, and their way onto the nodes of a test cluster. */
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { digestOfFiles } from '../../../scripts/assets/cache.ts'
import { buildImage } from '../../../scripts/image/build-image.ts'
import { KOBE_VERSION } from '../../../src/version.ts'
import type { RealCluster } from '../../support/harness/real-cluster.ts'
import { ok, ROOT } from '../../support/run.ts'

const CACHE = join(ROOT, '.cache', 'image', 'e2e')
const INPUTS = ['Dockerfile', '.dockerignore', 'package*.json', '{bin,src,scripts/image}/**/*.{js,ts,json}']

/** By tag: the edit that makes it another version. */
const VERSIONS = {
  next: `sed -i "s/${KOBE_VERSION}/${KOBE_VERSION}-next/" version.js`,
  rerendered: 'sed -i "s/exec k3s/true; &/" backends/k3s/render/start-script.js',
}

/** Returns the archives, that of this checkout first. They are kept until a source changes. */
export function ensureImages(): [string, ...string[]] {
  const sources = globSync(INPUTS.map((pattern) => join(ROOT, pattern))).sort()
  const dir = join(CACHE, digestOfFiles([import.meta.filename, ...sources]))
  const current = join(dir, 'current.tar')
  if (!existsSync(current)) {
    rmSync(CACHE, { recursive: true, force: true })
    buildImage({ context: ROOT, tag: `localhost/kobe:${KOBE_VERSION}`, archive: current })
  }
  const later = Object.entries(VERSIONS).map(([tag, edit]) => {
    const [context, archive] = [join(dir, tag), join(dir, `${tag}.tar`)]
    if (existsSync(archive)) return archive
    mkdirSync(context, { recursive: true })
    const lines = ['ARG BASE', 'FROM $BASE', 'USER 0', `RUN cd /opt/kobe/dist && ${edit}`, 'USER 65532:65532']
    writeFileSync(join(context, 'Dockerfile'), lines.join('\n'))
    buildImage({ context, base: `docker-archive:${current}`, tag: `localhost/kobe:${tag}`, archive })
    return archive
  })
  return [current, ...later]
}

/** containerd's client, on a node. */
export function ctr(cluster: RealCluster, node: string, ...args: string[]): Promise<string> {
  const pid = readFileSync(join(dirname(cluster.kubeconfigPath), node, 'pid'), 'utf8').trim()
  return ok('nsenter', ['--target', pid, '--mount', '--pid', 'ctr', '-n', 'k8s.io', ...args], { timeoutMs: 300_000 })
}
