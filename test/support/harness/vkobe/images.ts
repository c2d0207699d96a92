/** The images that the nodes of a vkobe suite have. */
import { controlPlaneImages } from '../../../../scripts/assets/control-plane-images.ts'
import { whyNoCluster } from '../../../../scripts/cluster/clusters.ts'
import { packBuild } from '../../../../scripts/image/pack-build.ts'

/** This checkout's build, with Node.js, glibc and busybox. Its entry point is `kobe`, and its user is 65532. */
export const KOBE_IMAGE = 'localhost/kobe:test'
/** The same image under another name. */
export const OTHER_KOBE_IMAGE = 'localhost/kobe:other'

/** On a machine that cannot run a test cluster, the given cluster pulls the control plane's images. */
export const vkobeImages = (): string[] => [
  ...(whyNoCluster() ? [] : controlPlaneImages()),
  packBuild([KOBE_IMAGE, OTHER_KOBE_IMAGE]),
]
