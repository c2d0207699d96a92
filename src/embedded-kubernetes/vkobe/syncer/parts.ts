/** Lists the parts that the syncer runs. */
import type { SyncerSettings } from '../../../core/sync/settings.ts'
import { createDnsPart } from './dns.ts'
import type { CreatePart } from './frame.ts'
import { createHostAccessPart } from './host-access.ts'
import { createKubeletPart } from './kubelet/kubelet.ts'
import { createServicesPart } from './services/services.ts'
import { createWorkloads } from './workloads.ts'

const PARTS: readonly CreatePart[] = [
  createWorkloads,
  createServicesPart,
  createDnsPart,
  createKubeletPart,
  createHostAccessPart,
]

/** Returns the parts to run. The Ingress and metrics parts are imported only if the pool turns them on. */
export async function partsFor({ ingress, metricsApi }: SyncerSettings): Promise<CreatePart[]> {
  const parts = [...PARTS]
  if (ingress !== undefined) {
    const { createIngressPart } = await import('./ingresses.ts')
    parts.push((frame) => createIngressPart(frame, ingress))
  }
  if (metricsApi !== undefined) {
    const { createMetricsApiPart } = await import('./metrics-api.ts')
    parts.push((frame) => createMetricsApiPart(frame, metricsApi))
  }
  return parts
}
