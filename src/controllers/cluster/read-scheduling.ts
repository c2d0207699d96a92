/**
 * The objects beside pods and nodes that decide where pods can run. They are listed on demand and not watched: an idle cluster
 * costs nothing, and a role that may only list them is enough. Only the fields that are read outlive a page.
 */
import { NAMESPACES, SERVICES } from '../../api/core-resources.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { truncate } from '../../core/nodes/run/step-view.ts'
import type { PlacementPod, SchedulingFacts, Unreadable } from '../../core/placement/model.ts'
import { selectsNamespaces } from '../../core/placement/pod-affinity.ts'
import type { KubeClient } from '../../kube/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { CSI_NODES, PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../node-operation/drain/kinds.ts'
import { listIfServed } from './list-in-pages.ts'
import { trimClaim, trimCsiNode, trimNamespace, trimVolume } from './trim.ts'

/** Whatever cannot be undone is preceded by a fresh read. */
const MAX_AGE_MS = 15_000

export type ListedFacts = Omit<SchedulingFacts, 'nodes' | 'pods' | 'budgets' | 'daemonSets'>

export function createSchedulingReader(
  client: KubeClient,
  clock: Clock,
  pods: () => readonly PlacementPod[],
): (fresh: boolean) => Promise<ListedFacts> {
  let last: { readonly at: number; readonly facts: Promise<ListedFacts> } | undefined
  return (fresh) => {
    const now = clock.monotonic()
    if (fresh || last === undefined || now - last.at >= MAX_AGE_MS) last = { at: now, facts: listAll(client, pods()) }
    return last.facts
  }
}

async function listAll(client: KubeClient, pods: readonly PlacementPod[]): Promise<ListedFacts> {
  const unreadable: Unreadable[] = []
  const list = async <T extends KubeObject, R>(type: ResourceType<T>, keep: (object: T) => R) => {
    try {
      return await listIfServed(client, type, keep)
    } catch (error) {
      if (!isKubeError(error)) throw error
      unreadable.push({
        resource: type.plural,
        forbidden: error.code === 'Forbidden',
        message: truncate(error.message),
      })
      return undefined
    }
  }
  const [volumes, balanced, namespaces] = await Promise.all([
    list(PERSISTENT_VOLUMES, trimVolume),
    list(SERVICES, ({ spec }) => spec?.type === 'LoadBalancer'),
    pods.some(selectsNamespaces) ? list(NAMESPACES, trimNamespace) : undefined,
  ])
  const [claims, csiNodes] = await Promise.all([
    volumes?.length ? list(VOLUME_CLAIMS, trimClaim) : undefined,
    volumes?.some(({ spec }) => spec?.csi) ? list(CSI_NODES, trimCsiNode) : undefined,
  ])
  unreadable.sort((a, b) => (a.resource < b.resource ? -1 : 1))
  return { volumes, claims, csiNodes, namespaces, hasLoadBalancer: balanced?.includes(true), unreadable }
}
