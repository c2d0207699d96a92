/** Prepares Docker or Podman for `--containers` before Kobe starts. */

import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describeRemote } from '../../backends/embedded/container-engine/examine-engine.ts'
import { provideNodeImage, provideVersion } from '../../backends/embedded/container-engine/node-image.ts'
import type { SuitableEngine } from '../../backends/embedded/container-engine/suitable-engine.ts'
import { findSuitableEngine } from '../../backends/embedded/container-engine/suitable-engine.ts'
import { isBuildCurrent } from '../../backends/embedded/processes/clone-build.ts'
import type { NodeRuntime } from '../../backends/embedded/records/member-record.ts'
import { PACKAGE_ROOT } from '../../package-root.ts'
import type { CommandContext } from '../define-command.ts'
import type { PoolChoice } from './seed.ts'

/**
 * Finds the container engine, and provides the node image and the requested Kubernetes version.
 * @throws EngineError if the engine is missing or unsuitable, or if one of its commands fails.
 */
export async function prepareContainers(
  { output, signal }: CommandContext,
  { kubernetes }: PoolChoice,
  known?: SuitableEngine,
): Promise<NodeRuntime> {
  const suitable = known ?? (await findSuitableEngine())
  const { engine, architecture, pulls, warnings } = suitable
  const remote = describeRemote(engine)
  if (remote !== undefined) output.note(`kobe: ${remote}`)
  for (const { message, fix } of warnings) output.note(`kobe: warning: ${message}; ${fix}`)
  // If Kobe runs from TypeScript sources, the bundle is rebuilt when it is stale, because a node container always runs the bundled code.
  if (import.meta.url.endsWith('.ts') && !isBuildCurrent(PACKAGE_ROOT))
    await promisify(execFile)(process.execPath, [join(PACKAGE_ROOT, 'scripts', 'bundle', 'index.ts')], { signal })
  const work = { signal, progress: output.progress }
  const image = await provideNodeImage(suitable, work).finally(output.progressDone)
  // The Kubernetes version is fetched now. The backend would fetch it too, but under the timeouts of a lease, and only
  // after the pool has been changed to that version.
  if (kubernetes) await provideVersion({ engine, image }, kubernetes, work).finally(output.progressDone)
  return { engine, architecture, image, pulls, owner: randomBytes(8).toString('hex') }
}
