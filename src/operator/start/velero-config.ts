/** Reads the settings of Velero from environment variables. */
import type { VeleroSettings } from '../../backends/parts/velero/model.ts'
import type { Variables } from '../../config.ts'

/**
 * Returns Velero's settings, or undefined if no namespace is set.
 * - `KOBE_VELERO_NAMESPACE`: where Velero's pods run. Without it, k3s and vkobe pools have no snapshots.
 * - `KOBE_VELERO_IMAGE`, `KOBE_VELERO_PLUGIN_IMAGE`: the images of Velero and of its plugin for S3.
 */
export function readVelero(env: Variables): VeleroSettings | undefined {
  const namespace = env['KOBE_VELERO_NAMESPACE']
  if (!namespace) return undefined
  return {
    namespace,
    image: env['KOBE_VELERO_IMAGE'] || 'docker.io/velero/velero:v1.18.3',
    pluginImage: env['KOBE_VELERO_PLUGIN_IMAGE'] || 'docker.io/velero/velero-plugin-for-aws:v1.14.3',
  }
}
