/** Reads images out of the engine that has built them. */
import { callEngine, commandOf, type Engine, EngineError, findEngine } from './engine.ts'
import { outputOf } from './program-output.ts'

/** Returns an archive for each image, which is produced while it is read. @throws EngineError if an image is missing */
export async function engineArchives(
  images: readonly string[],
  signal: AbortSignal,
  known?: Engine,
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
  const engine = known ?? (await findEngine())
  const fix = `build or pull the image first; \`${engine.name} images\` must list it`
  const ids = await callEngine(engine, ['image', 'inspect', '--format', '{{.Id}}', '--', ...images], {
    signal,
    fix,
    timeoutMs: 20_000,
  })
  return images.map(withTag).map((name, place) =>
    Object.assign(outputOf(`${engine.name} save`, ...commandOf(engine, ['save', '--', name])), {
      image: { name, id: (ids.split('\n')[place] ?? '').replace(/^(sha256:)?/, 'sha256:') },
    }),
  )
}

/** Docker would save every tag of a name that has none. */
const withTag = (image: string): string => (/[:@][^/]*$/.test(image) ? image : `${image}:latest`)
