/** Finds out what kind of cluster the host is. */
import { NODES } from '../../api/builtin/node.ts'
import { PODS } from '../../api/builtin/pod.ts'
import { isPublic } from '../../backends/parts/render/network-rules.ts'
import { ARCH_LABEL, LINUX } from '../../backends/parts/render/placement.ts'
import type { HostSurvey } from '../../core/doctor/host.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { isKubeError } from '../../kube/errors.ts'
import { hostHas } from '../../kube/host-traits.ts'

const SAMPLE = 500

export async function surveyHost(client: KubeClient, namespace: string): Promise<HostSurvey> {
  const labelSelector = Object.entries(LINUX).flat().join('=')
  const [cilium, openShift, amazonVpcCni, pods, nodes] = await Promise.all([
    hostHas(client, 'cilium'),
    hostHas(client, 'openShift'),
    hostHas(client, 'amazonVpcCni'),
    ifAllowed(client.list(PODS, { namespace, limit: SAMPLE })),
    ifAllowed(client.list(NODES, { labelSelector, limit: SAMPLE })),
  ])
  const addresses = pods.flatMap(({ spec, status }) => (spec.hostNetwork ? [] : (status?.podIPs ?? [])))
  return {
    cilium,
    openShift,
    amazonVpcCni,
    publicPod: addresses.map(({ ip }) => ip).find((ip) => isPublic(ip)),
    architectures: [...new Set(nodes.flatMap(({ metadata }) => metadata.labels?.[ARCH_LABEL] ?? []))].sort(),
  }
}

/** Returns the listed items, or none if listing is forbidden. Most installations do not let the operator list nodes, and do not need to. */
async function ifAllowed<T>(list: Promise<{ readonly items: readonly T[] }>): Promise<readonly T[]> {
  try {
    return (await list).items
  } catch (error) {
    if (isKubeError(error, 'Forbidden', 'NotFound')) return []
    throw error
  }
}
