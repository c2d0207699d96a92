/** Reads images out of the engine that has built them. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { callEngine, causeIn, commandOf, type Engine, EngineError, findEngine } from './engine.ts'

/** Returns an archive for each image, which is produced while it is read. @throws EngineError if an image is missing */
export async function engineArchives(
  images: readonly string[],
  signal: AbortSignal,
  known?: Engine,
): Promise<AsyncIterable<Buffer>[]> {
  if (images.length === 0) return []
  const id = images.find((image) => /^(sha256:)?[0-9a-f]{12,64}$/.test(image))
  if (id !== undefined)
    throw new EngineError(`${id} is the ID of an image, and pods need a name`, 'pass its name and tag, such as app:dev')
  const engine = known ?? (await findEngine())
  const fix = `build or pull the image first; \`${engine.name} images\` must list it`
  await callEngine(engine, ['image', 'inspect', '--format', '{{.Id}}', '--', ...images], {
    signal,
    fix,
    timeoutMs: 20_000,
  })
  return images.map((image) => save(engine, withTag(image)))
}

/** Docker would save every tag of a name that has none. */
const withTag = (image: string): string => (/[:@][^/]*$/.test(image) ? image : `${image}:latest`)

async function* save(engine: Engine, image: string): AsyncIterable<Buffer> {
  const child = spawn(...commandOf(engine, ['save', '--', image]), { stdio: ['ignore', 'pipe', 'pipe'] })
  await once(child, 'spawn')
  const ended = Promise.all([once(child, 'exit'), text(child.stderr)])
  try {
    yield* child.stdout
    const [[code], problem] = await ended
    if (code !== 0)
      throw new EngineError(
        `\`${engine.name} save\` failed: ${causeIn(problem) ?? `exit code ${code}`}`,
        'remove that cause, and try again',
      )
  } finally {
    child.kill()
  }
}
