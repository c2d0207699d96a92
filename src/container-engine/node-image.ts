/** Puts Kobe's node image into an engine: from the release that Kobe was installed from, or by building it in a clone. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { createReadStream, createWriteStream, existsSync, readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { errorMessage } from '../base/error-message.ts'
import { processEnv } from '../config.ts'
import { KOBE_VERSION } from '../version.ts'
import { callEngine, type Engine, EngineError } from './engine.ts'

/** Raise the last number with every change in `scripts/node-image`, because an engine keeps the image that it has. */
export const NODE_IMAGE = `localhost/kobe-node:${KOBE_VERSION}-1`
export const NODE_IMAGE_FILE = `kobe-node-${KOBE_VERSION}-linux-amd64.tar.gz`

const ROOT = join(import.meta.dirname, '..', '..')
const BUILDER = join(ROOT, 'scripts', 'node-image', 'index.ts')
const SUMS = 'SHA256SUMS'
const LOAD_TIMEOUT_MS = 1_200_000
const HOW_TO_GET = `set KOBE_RELEASE to the folder or base URL of the release that has ${NODE_IMAGE_FILE} and ${SUMS}`

interface Work {
  readonly signal: AbortSignal
  progress(text: string): void
}

/** Returns the ID of the image. @throws EngineError */
export async function provideNodeImage(engine: Engine, work: Work): Promise<string> {
  const find = () => callEngine(engine, ['images', '--quiet', '--no-trunc', NODE_IMAGE])
  const present = await find()
  if (present !== '') return present
  const folder = await mkdtemp(join(tmpdir(), 'kobe-node-'))
  try {
    const release = processEnv()['KOBE_RELEASE'] || installed('release-source')
    const archive = release ? await fetchArchive(release, folder, work) : await build(work)
    work.progress(`loading the node image into ${engine.name}`)
    await callEngine(engine, ['load', '--input', archive], { timeoutMs: LOAD_TIMEOUT_MS, signal: work.signal })
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
  const loaded = await find()
  if (loaded !== '') return loaded
  throw new EngineError(`${NODE_IMAGE_FILE} does not hold ${NODE_IMAGE}`, 'use the release of this build of Kobe')
}

/** Reads a file that the install script has left beside the package. */
function installed(name: string): string | undefined {
  return existsSync(join(ROOT, name)) ? readFileSync(join(ROOT, name), 'utf8').trim() : undefined
}

/** A local file is copied too, so that the engine gets the very bytes that were checked. */
async function fetchArchive(release: string, folder: string, { signal, progress }: Work): Promise<string> {
  const sums = installed(SUMS) ?? (await text(read(release, SUMS, signal)))
  const line = sums.split(/\r?\n/).find((one) => one.slice(66) === NODE_IMAGE_FILE)
  if (line === undefined) throw new EngineError(`the release's ${SUMS} does not list ${NODE_IMAGE_FILE}`, HOW_TO_GET)
  const [archive, hash] = [join(folder, NODE_IMAGE_FILE), createHash('sha256')]
  async function* counted(): AsyncIterable<Buffer> {
    let [bytes, shownAt] = [0, Date.now()]
    progress('fetching the node image')
    for await (const chunk of read(release, NODE_IMAGE_FILE, signal)) {
      hash.update(chunk)
      bytes += chunk.length
      yield chunk
      if (Date.now() - shownAt < 2_000) continue
      shownAt = Date.now()
      progress(`fetching the node image: ${Math.round(bytes / 1e6)} MB`)
    }
  }
  await pipeline(counted, createWriteStream(archive))
  if (hash.digest('hex') === line.slice(0, 64)) return archive
  throw new EngineError(
    `${NODE_IMAGE_FILE} does not match its checksum, so it was not loaded`,
    'download the files of the release again',
  )
}

async function* read(release: string, name: string, signal: AbortSignal): AsyncIterable<Buffer> {
  const place = `${release.replace(/\/+$/, '')}/${name}`
  const { download, shownUrl } = await import('../net/request.ts')
  try {
    yield* /^https?:\/\//.test(place)
      ? download(place, signal)
      : createReadStream(place, { signal, highWaterMark: 1 << 20 })
  } catch (cause) {
    throw (
      signal.reason ?? new EngineError(`cannot read ${shownUrl(place)}: ${errorMessage(cause)}`, HOW_TO_GET, { cause })
    )
  }
}

function build({ signal, progress }: Work): Promise<string> {
  if (!existsSync(BUILDER))
    throw new EngineError(`the image ${NODE_IMAGE} is missing, and Kobe does not know where its release is`, HOW_TO_GET)
  progress('building the node image, which takes about a minute')
  return new Promise((resolve, reject) => {
    execFile(process.execPath, [BUILDER], { signal }, (cause, archive, problem) => {
      if (cause === null) resolve(archive.trim())
      else reject(signal.reason ?? new EngineError(problem.trim() || cause.message, HOW_TO_GET, { cause }))
    })
  })
}
