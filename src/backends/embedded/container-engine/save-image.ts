/** Exports images as archives from the container engine that has built them. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { errorMessage } from '../../../base/error-message.ts'
import { callEngine, causeIn, commandOf, type Engine, EngineError, findEngine } from './engine.ts'
import type { SuitableEngine } from './suitable-engine.ts'

/**
 * Returns an archive for each image. An archive is streamed from the engine while it is read. `host` is the engine of
 * the nodes, and is given if the images are in that same engine.
 * @throws EngineError if an image is missing, or is for another architecture than `host`.
 */
export async function engineArchives(
  images: readonly string[],
  signal: AbortSignal,
  host?: SuitableEngine,
): Promise<(AsyncIterable<Buffer> & { readonly image: Record<'name' | 'id', string> })[]> {
  if (images.length === 0) return []
  const id = images.find((image) => /^(sha256:)?[0-9a-f]{12,64}$/.test(image))
  if (id !== undefined)
    throw new EngineError(`${id} is the ID of an image, and pods need a name`, 'pass its name and tag, such as app:dev')
  const pinned = images.find((image) => image.includes('@'))
  if (pinned !== undefined)
    throw new EngineError(
      `${pinned} has a digest, which an image loses when it is saved`,
      'load and deploy it by its tag, or pull it from a registry',
    )
  const engine = host?.engine ?? (await findEngine())
  const fix = `build or pull the image first; \`${engine.name} images\` must list it`
  const inspect = ['image', 'inspect', '--format', '{{.Id}} {{.Architecture}}', '--', ...images]
  const rows = (await callEngine(engine, inspect, { signal, fix, timeoutMs: 20_000 })).split('\n')
  return images.map(withTag).map((name, place) => {
    const [digest = '', architecture] = rows[place]?.split(' ') ?? []
    if (host && architecture && architecture !== host.architecture)
      throw new EngineError(
        `${name} is an image for ${architecture}, and the nodes are ${host.architecture}`,
        `build or pull it with --platform linux/${host.architecture}, which also overrides DOCKER_DEFAULT_PLATFORM`,
      )
    return Object.assign(save(engine, name), { image: { name, id: digest.replace(/^(sha256:)?/, 'sha256:') } })
  })
}

/** Adds `:latest` to an image name without a tag. Otherwise `docker save` would save every tag of that name. */
const withTag = (image: string): string => (/[:@][^/]*$/.test(image) ? image : `${image}:latest`)

/**
 * Streams the output of the engine's `save` command for an image.
 * @throws EngineError if the command cannot start or fails.
 */
async function* save(engine: Engine, image: string): AsyncIterable<Buffer> {
  const title = `\`${engine.name} save\``
  const child = spawn(...commandOf(engine, ['save', '--', image]), { stdio: ['ignore', 'pipe', 'pipe'] })
  await once(child, 'spawn').catch((cause: unknown) => {
    throw new EngineError(`${title} does not start: ${errorMessage(cause)}`, `install ${engine.name}`, { cause })
  })
  const ended = Promise.all([once(child, 'exit'), text(child.stderr)])
  try {
    yield* child.stdout
    const [[code], problem] = await ended
    if (code !== 0)
      throw new EngineError(
        `${title} failed: ${causeIn(problem) ?? `exit code ${code}`}`,
        'remove that cause, and try again',
      )
  } finally {
    child.kill()
  }
}
