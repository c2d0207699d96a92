/** Everything that the syncer runs. */
import { createDnsPart } from './dns/dns.ts'
import type { CreatePart } from './frame.ts'
import { createHostAccessPart } from './host-access.ts'
import { createKubeletPart } from './kubelet/kubelet.ts'
import { createServicesPart } from './services/services.ts'
import { createWorkloads } from './workloads.ts'

export const PARTS: readonly CreatePart[] = [
  createWorkloads,
  createServicesPart,
  createDnsPart,
  createKubeletPart,
  createHostAccessPart,
]
