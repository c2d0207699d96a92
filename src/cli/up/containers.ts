/** What `--containers` needs before Kobe starts. */
import type { NodeRuntime } from '../../backends/embedded/records/member-record.ts'
import type { Engine } from '../../container-engine/engine.ts'
import { provideNodeImage } from '../../container-engine/node-image.ts'
import { findSuitableEngine } from '../../container-engine/suitable-engine.ts'
import type { CommandContext } from '../define-command.ts'

/** @throws EngineError */
export async function prepareContainers({ output, signal }: CommandContext, known?: Engine): Promise<NodeRuntime> {
  const engine = known ?? (await findSuitableEngine())
  const image = await provideNodeImage(engine, { signal, progress: output.progress }).finally(output.progressDone)
  return { engine, image }
}
