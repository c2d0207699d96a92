/**
 * The objects beside pods and nodes that decide where pods can run, and how many should. None of them is required for a session: a kind whose watch
 * is not open, for example under a role that may only list it, is listed on demand, and one that cannot be listed is named.
 */

import type { StatefulSet } from '../../api/builtin/apps.ts'
import { DEPLOYMENTS, REPLICA_SETS, STATEFUL_SETS } from '../../api/builtin/apps.ts'
import { EVENTS, NAMESPACES, SERVICES } from '../../api/builtin/core.ts'
import type { TrimmedPod } from '../../api/builtin/pod.ts'
import { CSI_NODES, PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../api/builtin/storage.ts'
import { controllerOf, type KubeObject, type ResourceType } from '../../api/resource.ts'
import { truncate } from '../../core/nodes/state/step-view.ts'
import type { SchedulingFacts, Unreadable } from '../../core/placement/model.ts'
import { selectsNamespaces } from '../../core/placement/pod-affinity.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { isKubeError } from '../../kube/errors.ts'
import type { Selectors } from './list-in-pages.ts'
import { listIfServed } from './list-in-pages.ts'
import { trimClaim, trimCsiNode, trimEvent, trimNamespace, trimService, trimVolume, trimWorkload } from './trim.ts'

/** How long a list stands in for a watch. */
const MAX_AGE_MS = 15_000

export type ListedFacts = Omit<SchedulingFacts, 'nodes' | 'pods' | 'budgets' | 'daemonSets'>

interface Sources {
  readonly client: KubeClient
  readonly clock: Clock
  /** Starts a cache. The function returns its objects, or undefined while it is not in sync. */
  watch<T extends KubeObject>(
    type: ResourceType<T>,
    trim: (object: T) => T,
    selectors?: Selectors,
  ): () => readonly T[] | undefined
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

export interface SchedulingReader {
  /** With `fresh`, the volumes and their claims are read from the API server. */
  all(pods: readonly TrimmedPod[], fresh: boolean): Promise<ListedFacts>
  workloads(): Promise<Pick<ListedFacts, 'deployments' | 'statefulSets' | 'unreadable'>>
}

const problemsOf = (readings: readonly Reading<unknown>[]): Unreadable[] =>
  readings.flatMap(({ problem }) => problem ?? [])

const hasBareReplicaSet = (pod: TrimmedPod): boolean =>
  pod.metadata.labels?.['pod-template-hash'] === undefined && controllerOf(pod)?.kind === 'ReplicaSet'

const lacksPods = ({ spec, status }: StatefulSet): boolean => (status?.replicas ?? 0) < (spec.replicas ?? 1)

export function createSchedulingReader(sources: Sources): SchedulingReader {
  const read = {
    volumes: createReader(sources, PERSISTENT_VOLUMES, trimVolume),
    claims: createReader(sources, VOLUME_CLAIMS, trimClaim),
    csiNodes: createReader(sources, CSI_NODES, trimCsiNode),
    namespaces: createReader(sources, NAMESPACES, trimNamespace),
    services: createReader(sources, SERVICES, trimService),
    deployments: createReader(sources, DEPLOYMENTS, trimWorkload),
    statefulSets: createReader(sources, STATEFUL_SETS, trimWorkload),
    replicaSets: createReader(sources, REPLICA_SETS, trimWorkload, { labelSelector: '!pod-template-hash' }),
    events: createReader(sources, EVENTS, trimEvent, {
      fieldSelector: 'reason=FailedCreate,involvedObject.kind=StatefulSet',
    }),
  }
  const workloads: SchedulingReader['workloads'] = async () => {
    const [deployments, statefulSets] = await Promise.all([read.deployments({}), read.statefulSets({})])
    return {
      deployments: deployments.objects,
      statefulSets: statefulSets.objects,
      unreadable: problemsOf([deployments, statefulSets]),
    }
  }
  const all: SchedulingReader['all'] = async (pods, fresh) => {
    const [volumes, apps] = await Promise.all([read.volumes({ fresh }), workloads()])
    const { objects: known = [] } = volumes
    const [claims, csiNodes, namespaces, services, replicaSets, events] = await Promise.all([
      read.claims({ fresh, isNeeded: () => known.length > 0 }),
      read.csiNodes({ isNeeded: () => known.some(({ spec }) => spec?.csi) }),
      read.namespaces({ isNeeded: () => pods.some(selectsNamespaces) }),
      read.services({}),
      read.replicaSets({ isNeeded: () => pods.some(hasBareReplicaSet) }),
      read.events({ isNeeded: () => apps.statefulSets?.some(lacksPods) === true }),
    ])
    return {
      ...apps,
      replicaSets: replicaSets.objects,
      failedCreations: events.objects,
      volumes: volumes.objects,
      claims: claims.objects,
      csiNodes: csiNodes.objects,
      namespaces: namespaces.objects,
      hasLoadBalancer: services.objects?.some(({ spec }) => spec?.type === 'LoadBalancer'),
      unreadable: [
        ...problemsOf([volumes, claims, csiNodes, namespaces, services, replicaSets, events]),
        ...apps.unreadable,
      ],
    }
  }
  return { all, workloads }
}

function createReader<T extends KubeObject>(
  { client, clock, watch }: Sources,
  type: ResourceType<T>,
  trim: (object: T) => T,
  selectors?: Selectors,
): (need: Need) => Promise<Reading<T>> {
  const cached = watch(type, trim, selectors)
  const list = async (): Promise<Reading<T>> => {
    try {
      return { objects: await listIfServed(client, type, trim, selectors) }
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
