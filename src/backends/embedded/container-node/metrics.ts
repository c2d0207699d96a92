/**
 * Provides `metrics.k8s.io` from the kubelets' stats summaries, which already contain CPU rates. The kubelets are
 * queried only when a client asks.
 */

import { NODES } from '../../../api/builtin/node.ts'
import { PODS } from '../../../api/builtin/pod.ts'
import type { KubeObject } from '../../../api/resource.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import type { MetricsSource } from '../../../kube/metrics-routes.ts'
import { log } from './log.ts'

interface Stats {
  readonly cpu?: { readonly time: string; readonly usageNanoCores?: number }
  readonly memory?: { readonly workingSetBytes?: number }
}

interface Summary {
  readonly node: Stats
  readonly pods?: readonly {
    readonly podRef: { readonly uid: string }
    readonly containers?: readonly (Stats & { readonly name: string })[]
  }[]
}

const KUBELET_TIMEOUT_MS = 5_000

/** Reports whether the stats have a CPU rate. A container that has just started may have none yet. */
const isMeasured = ({ cpu }: Stats): boolean => cpu?.usageNanoCores !== undefined

const usageOf = ({ cpu, memory }: Stats): object => ({
  cpu: `${cpu?.usageNanoCores}n`,
  memory: `${Math.round((memory?.workingSetBytes ?? 0) / 1024)}Ki`,
})

const headOf = (
  { metadata: { name, namespace, labels, creationTimestamp } }: KubeObject,
  stats: Stats | undefined,
): object => ({
  metadata: { name, namespace, labels, creationTimestamp },
  timestamp: stats?.cpu?.time,
  window: '10s',
})

export function kubeletMetrics(client: KubeClient): MetricsSource {
  /**
   * Returns a node's stats summary, or undefined if it cannot be read, so that one stopped worker does not fail the
   * request for all nodes.
   */
  async function summaryOf(node: string): Promise<Summary | undefined> {
    const path = `/api/v1/nodes/${node}/proxy/stats/summary?only_cpu_and_memory=true`
    const read = client.raw('GET', path, undefined, { signal: AbortSignal.timeout(KUBELET_TIMEOUT_MS) })
    return (await read.catch((err: unknown) => {
      log.warn({ err }, `cannot read the usage of ${node}`)
    })) as Summary | undefined
  }
  return {
    async nodes(selection) {
      const { items } = await client.list(NODES, selection)
      return await Promise.all(
        items.map(async (node) => {
          const stats = (await summaryOf(node.metadata.name))?.node
          return stats && isMeasured(stats) ? { ...headOf(node, stats), usage: usageOf(stats) } : undefined
        }),
      )
    },
    async pods(selection) {
      const { items } = await client.list(PODS, selection)
      const summaries = await Promise.all([...new Set(items.flatMap(({ spec }) => spec.nodeName ?? []))].map(summaryOf))
      const byUid = new Map(
        summaries.flatMap((summary) => summary?.pods ?? []).map((pod) => [pod.podRef.uid, pod.containers]),
      )
      return items.map((pod) => {
        const stats = byUid.get(pod.metadata.uid)
        if (!stats?.length || !stats.every(isMeasured)) return undefined
        return { ...headOf(pod, stats[0]), containers: stats.map((one) => ({ name: one.name, usage: usageOf(one) })) }
      })
    },
  }
}
