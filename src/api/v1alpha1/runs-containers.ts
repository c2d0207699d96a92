import type { Backend } from './backend.ts'

/**
 * Reports whether a pool's members run as privileged containers on the operator's own machine. The function has its own
 * file so that importing it loads no schema.
 */
export const runsContainers = (backend: Backend | undefined): boolean =>
  backend?.type === 'embedded' && backend.embedded?.workloads === 'containers'

export const runsUpstream = (backend: Backend | undefined): boolean =>
  runsContainers(backend) && backend?.embedded?.controlPlane === 'upstream'
