/** What `--containers` needs before Kobe starts. */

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

/** @throws EngineError */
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
  // A node gets the bundled code, also from a clone that runs its sources.
  if (import.meta.url.endsWith('.ts') && !isBuildCurrent(PACKAGE_ROOT))
    await promisify(execFile)(process.execPath, [join(PACKAGE_ROOT, 'scripts', 'bundle', 'index.ts')], { signal })
  const work = { signal, progress: output.progress }
  const image = await provideNodeImage(suitable, work).finally(output.progressDone)
  // The backend would provide it too, but under the timeouts of a lease, and after the pool has been changed.
  if (kubernetes) await provideVersion({ engine, image }, kubernetes, work).finally(output.progressDone)
  return { engine, architecture, image, pulls, owner: randomBytes(8).toString('hex') }
}
