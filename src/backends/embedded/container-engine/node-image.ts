/**
 * Puts Kobe's node image into a container engine. The image is loaded from the release that Kobe was installed from, or
 * else built in the engine.
 */

import { hash } from 'node:crypto'
import { chmodSync, copyFileSync, createReadStream, existsSync, readFileSync } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { DEFAULT_KUBERNETES } from '../../../api/kubernetes-versions.ts'
import { processEnv } from '../../../config.ts'
import { tarOf } from '../../../net/tar.ts'
import { PACKAGE_ROOT } from '../../../package-root.ts'
import { KOBE_VERSION } from '../../../version.ts'
import { callEngine, type Engine, EngineError, feedEngine, type Work } from './engine.ts'
import { fetchChecked, readRemote } from './fetch-file.ts'
import { KUBERNETES_PROGRAMS, providePrograms } from './kubernetes-programs.ts'
import { proxyFlags, usableProxies } from './proxies.ts'
import type { SuitableEngine } from './suitable-engine.ts'

export const NODE_IMAGE_FILE = `kobe-node-${KOBE_VERSION}-linux-amd64.tar.gz`

const RECIPE_FOLDER = join(PACKAGE_ROOT, 'deploy', 'node-image')
const RECIPE = ['Dockerfile', 'start.sh', 'announce-pod.sh']
const FREE_SPACE = "check the free space on the engine's disk"
const SUMS = 'SHA256SUMS'
const HOW_TO_GET = `set KOBE_RELEASE to the folder or base URL of the release that has ${NODE_IMAGE_FILE} and ${SUMS}, or to none to build the image`

/**
 * Returns the name of the node image. Its tag contains a digest of the build's inputs and is part of the spec hash, so
 * rebuilding from the same inputs does not replace any pool's members.
 */
export function nodeImageName(
  base: string | undefined = processEnv()['KOBE_NODE_BASE'],
  kubernetes = DEFAULT_KUBERNETES,
): string {
  const inputs = [...RECIPE.map((name) => readFileSync(join(RECIPE_FOLDER, name), 'utf8')), kubernetes, base]
  return `localhost/kobe-node:${KOBE_VERSION}-${hash('sha256', inputs.join()).slice(0, 12)}`
}

export const hasNodeImage = async (engine: Engine, name: string = nodeImageName()): Promise<boolean> =>
  (await callEngine(engine, ['images', '--quiet', name])) !== ''

/**
 * Loads or builds the node image unless the engine already has it, and returns the image's name.
 * @throws EngineError if loading or building fails.
 */
export async function provideNodeImage(suitable: SuitableEngine, work: Work): Promise<string> {
  const { engine, architecture } = suitable
  if (await hasNodeImage(engine)) return nodeImageName()
  const { KOBE_RELEASE, KOBE_NODE_BASE } = processEnv()
  const release = KOBE_RELEASE || installed('release-source') || 'none'
  const isReleased = release !== 'none' && architecture === 'amd64' && !KOBE_NODE_BASE
  await inTemporaryFolder((folder) =>
    isReleased ? load(engine, release, folder, work) : build(suitable, folder, work),
  )
  if (await hasNodeImage(engine)) return nodeImageName()
  throw isReleased
    ? new EngineError(`${NODE_IMAGE_FILE} does not hold ${nodeImageName()}`, HOW_TO_GET)
    : notStored(engine, nodeImageName())
}

async function inTemporaryFolder(use: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kobe-node-'))
  await use(folder).finally(() => rm(folder, { recursive: true, force: true }))
}

const notStored = (engine: Engine, image: string): EngineError =>
  new EngineError(`the build has not stored ${image} in ${engine.name}`, 'set BUILDX_BUILDER=default, and try again')

export const imageWithVersion = (image: string, version: string): string =>
  version === DEFAULT_KUBERNETES ? image : `${image}-${version}`

/**
 * Builds a node image for another Kubernetes version by adding that version's binaries as one layer. The engine needs
 * no network for this.
 * @throws EngineError if the download or the build fails.
 */
export async function provideVersion(
  { engine, image }: { readonly engine: Engine; readonly image: string },
  version: string,
  work: Work,
): Promise<void> {
  const name = imageWithVersion(image, version)
  if (name === image || (await hasNodeImage(engine, name))) return
  const { signal } = work
  const architecture = await callEngine(engine, ['image', 'inspect', '--format={{.Architecture}}', image], {
    signal,
    fix: 'start Kobe again, which restores the node image',
  })
  await inTemporaryFolder(async (folder) => {
    await providePrograms(folder, { version, architecture }, work)
    await writeFile(join(folder, 'Dockerfile'), `FROM ${image}\nCOPY kube* /usr/bin/\n`)
    work.progress(`building the image of Kubernetes ${version} in ${engine.name}`)
    const context = tarOf(folder, ['Dockerfile', ...KUBERNETES_PROGRAMS])
    const fix = `${FREE_SPACE}; with another builder than Docker's own, set BUILDX_BUILDER=default`
    await feedEngine(
      engine,
      ['build', '--force-rm', `--platform=linux/${architecture}`, `--tag=${name}`, '-'],
      context,
      { signal, fix },
    )
  })
  if (!(await hasNodeImage(engine, name))) throw notStored(engine, name)
}

/** Reads a file that the install script has left in the package's root folder, or returns undefined if there is none. */
function installed(name: string): string | undefined {
  return existsSync(join(PACKAGE_ROOT, name)) ? readFileSync(join(PACKAGE_ROOT, name), 'utf8').trim() : undefined
}

async function load(engine: Engine, source: string, folder: string, work: Work): Promise<void> {
  const file = { source, name: NODE_IMAGE_FILE, fix: HOW_TO_GET }
  const sums = installed(SUMS) ?? (await text(readRemote({ ...file, name: SUMS }, work.signal)))
  const line = sums.split(/\r?\n/).find((one) => one.slice(66) === NODE_IMAGE_FILE)
  if (line === undefined) throw new EngineError(`the release's ${SUMS} does not list ${NODE_IMAGE_FILE}`, HOW_TO_GET)
  const archive = join(folder, NODE_IMAGE_FILE)
  await fetchChecked({ ...file, title: 'the node image', sha256: line.slice(0, 64) }, archive, work)
  work.progress(`loading the node image into ${engine.name}`)
  const input = createReadStream(archive, { highWaterMark: 1 << 20 })
  await feedEngine(engine, ['load'], input, { signal: work.signal, fix: FREE_SPACE })
}

/**
 * Copies the Dockerfile and its scripts into `folder`. They are made executable, because npm does not keep the
 * scripts' permissions.
 */
export function copyRecipeTo(folder: string): void {
  for (const name of RECIPE) {
    copyFileSync(join(RECIPE_FOLDER, name), join(folder, name))
    chmodSync(join(folder, name), 0o755)
  }
}

/** Matches the line that announces a build step, in the formats of Podman and of Docker's two builders. */
const STEP = /^(?:step |#\d+ \[)(\d+)\/(\d+)\W+(\w+)/i

async function build({ engine, architecture, pulls }: SuitableEngine, folder: string, work: Work): Promise<void> {
  const { signal, progress } = work
  copyRecipeTo(folder)
  await providePrograms(folder, { version: DEFAULT_KUBERNETES, architecture }, work)
  progress(`building the node image in ${engine.name}, which takes a minute or two`)
  const base = processEnv()['KOBE_NODE_BASE']
  // The daemon's proxy variables are passed in lower case, because apt reads only those names.
  const ofDaemon = Object.entries(pulls.proxies).flatMap(([name, value]) =>
    value ? `--build-arg=${name.toLowerCase()}=${value}` : [],
  )
  const args = [
    ...(base ? [`--build-arg=BASE=${base}`] : []),
    ...proxyFlags(engine, '--build-arg'),
    ...(usableProxies().length > 0 ? [] : ofDaemon),
  ]
  await feedEngine(
    engine,
    ['build', '--force-rm', `--platform=linux/${architecture}`, `--tag=${nodeImageName()}`, ...args, '-'],
    tarOf(folder, [...RECIPE, ...KUBERNETES_PROGRAMS]),
    {
      signal,
      fix: "the build needs its base image and Debian's packages; set http_proxy to a proxy that containers reach, or set KOBE_NODE_BASE to an image of Debian 13 with Node.js 26 that uses your mirror",
      onLine(line) {
        const [, step, steps, instruction] = STEP.exec(line) ?? []
        if (step !== undefined) progress(`building the node image: step ${step} of ${steps} (${instruction})`)
      },
    },
  )
}
