/** One real cluster for the files of the cluster tier that switch no node. They use it as they would that of KOBE_TEST_CLUSTER. */
import { errorMessage } from '../../src/base/error-message.ts'
import { controlPlaneImages } from '../assets/control-plane-images.ts'
import { ensureK3sImage } from '../assets/k3s-image.ts'
import type { ToolName } from '../assets/tools.ts'
import { endCluster, GIVEN_CLUSTER, kubeconfigOf, startCluster } from '../cluster/clusters.ts'
import { imageArchive } from '../image/checkout-image.ts'
import type { Result } from './reporter.ts'
import { toolsOf } from './skips.ts'
import { failure } from './steps.ts'

const ARCHIVES: Partial<Record<ToolName, () => readonly string[]>> = {
  k3s: () => [ensureK3sImage()].flatMap((image) => ('archive' in image && image.archive) || []),
  'control-plane-images': controlPlaneImages,
  image: () => [imageArchive()],
}

export const sharesCluster = (file: string): boolean =>
  GIVEN_CLUSTER === undefined &&
  file.startsWith('test/cluster/') &&
  !toolsOf(file).some((tool) => tool === 'cluster' || tool === 'docker')

/** `run` gets the words to put before its command. */
export async function onSharedCluster(
  files: readonly string[],
  run: (prefix: readonly string[]) => Promise<Result[]>,
): Promise<Result[]> {
  const name = `shared-${process.pid}`
  const images = [...new Set(files.flatMap(toolsOf))].flatMap((tool) => ARCHIVES[tool]?.() ?? [])
  try {
    await startCluster({ name, nodes: 2, images, owner: process.pid })
    return await run(['env', `KOBE_TEST_CLUSTER=${kubeconfigOf(name)}`, 'KOBE_TEST_CLUSTER_SHARED=true'])
  } catch (error) {
    return [failure('the shared cluster', errorMessage(error))]
  } finally {
    await endCluster(name)
  }
}
