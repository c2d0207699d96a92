/**
 * The objects beside pods and nodes that decide where pods can run. None of them is required for a session: a kind whose watch
 * is not open, for example under a role that may only list it, is listed on demand, and one that cannot be listed is named.
 */
import { NAMESPACES, SERVICES } from '../../api/builtin/core.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { CSI_NODES, PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../api/builtin/storage.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { truncate } from '../../core/nodes/run/step-view.ts'
import type { SchedulingFacts, Unreadable } from '../../core/placement/model.ts'
import { selectsNamespaces } from '../../core/placement/pod-affinity.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import { listIfServed } from './list-in-pages.ts'
import { trimClaim, trimCsiNode, trimNamespace, trimService, trimVolume } from './trim.ts'

/** How long a list stands in for a watch. */
const MAX_AGE_MS = 15_000

export type ListedFacts = Omit<SchedulingFacts, 'nodes' | 'pods' | 'budgets' | 'daemonSets'>

interface Sources {
  readonly client: KubeClient
  readonly clock: Clock
  /** Starts a cache. The function returns its objects, or undefined while it is not in sync. */
  watch<T extends KubeObject>(type: ResourceType<T>, trim: (object: T) => T): () => readonly T[] | undefined
}

interface Reading<T> {
  readonly objects?: readonly T[]
  readonly problem?: Unreadable
}

interface Need {
  /** Asked only if the kind has to be listed. */
  readonly isNeeded?: () => boolean
  readonly fresh?: boolean
}

/** With `fresh`, the volumes and their claims are read from the API server. */
export function createSchedulingReader(
  sources: Sources,
): (pods: readonly TrimmedPod[], fresh: boolean) => Promise<ListedFacts> {
  const read = {
    volumes: createReader(sources, PERSISTENT_VOLUMES, trimVolume),
    claims: createReader(sources, VOLUME_CLAIMS, trimClaim),
    csiNodes: createReader(sources, CSI_NODES, trimCsiNode),
    namespaces: createReader(sources, NAMESPACES, trimNamespace),
    services: createReader(sources, SERVICES, trimService),
  }
  return async (pods, fresh) => {
    const volumes = await read.volumes({ fresh })
    const { objects: known = [] } = volumes
    const [claims, csiNodes, namespaces, services] = await Promise.all([
      read.claims({ fresh, isNeeded: () => known.length > 0 }),
      read.csiNodes({ isNeeded: () => known.some(({ spec }) => spec?.csi) }),
      read.namespaces({ isNeeded: () => pods.some(selectsNamespaces) }),
      read.services({}),
    ])
    return {
      volumes: volumes.objects,
      claims: claims.objects,
      csiNodes: csiNodes.objects,
      namespaces: namespaces.objects,
      hasLoadBalancer: services.objects?.some(({ spec }) => spec?.type === 'LoadBalancer'),
      unreadable: [volumes, claims, csiNodes, namespaces, services].flatMap(({ problem }) => problem ?? []),
    }
  }
}

function createReader<T extends KubeObject>(
  { client, clock, watch }: Sources,
  type: ResourceType<T>,
  trim: (object: T) => T,
): (need: Need) => Promise<Reading<T>> {
  const cached = watch(type, trim)
  const list = async (): Promise<Reading<T>> => {
    try {
      return { objects: await listIfServed(client, type, trim) }
    } catch (error) {
      if (!isKubeError(error)) throw error
      const forbidden = error.code === 'Forbidden'
      return { problem: { resource: type.plural, forbidden, message: truncate(error.message) } }
    }
  }
  let last: { readonly at: number; readonly reading: Promise<Reading<T>> } | undefined
  return async ({ fresh = false, isNeeded = () => true }) => {
    const objects = fresh ? undefined : cached()
    if (objects !== undefined) {
      last = undefined
      return { objects }
    }
    if (!isNeeded()) return {}
    const now = clock.monotonic()
    if (fresh || last === undefined || now - last.at >= MAX_AGE_MS) last = { at: now, reading: list() }
    return await last.reading
  }
}
