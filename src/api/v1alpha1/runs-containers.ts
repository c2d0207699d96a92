import type { Backend } from './backend.ts'

/** Whether members are privileged containers on the operator's own machine. This file loads no schema. */
export const runsContainers = (backend: Backend | undefined): boolean =>
  backend?.type === 'embedded' && backend.embedded?.workloads === 'containers'

export const runsUpstream = (backend: Backend | undefined): boolean =>
  runsContainers(backend) && backend?.embedded?.controlPlane === 'upstream'
