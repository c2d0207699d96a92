/** The images that the nodes of a vkobe suite have. */

import { controlPlaneImages } from '../../../../scripts/assets/control-plane-images.ts'
import { packsImages } from '../../../../scripts/cluster/clusters.ts'
import { ensureImage } from '../../../../scripts/image/checkout-image.ts'

export { KOBE_IMAGE } from '../../../../scripts/image/checkout-image.ts'

/** On a machine that cannot run a test cluster, the given cluster pulls the control plane's images. */
export const vkobeImages = (): string[] => [...(packsImages() ? controlPlaneImages() : []), ensureImage()]
