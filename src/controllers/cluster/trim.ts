/** Reduces pods and nodes to the fields that Kobe reads, before they are cached. Most of a pod is of no interest to a drain. */
import type { Node } from '../../api/core-resources.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { isRecord } from '../../base/is-record.ts'
import type { RoomPod } from '../../core/drain/room.ts'
import type { KubeClient, ListOptions, WatchOptions } from '../../kube/client.ts'

/** `true` keeps a field whole. A list is trimmed item by item. */
interface Fields {
  readonly [field: string]: true | Fields
}

const CONTAINER_STATUS = { state: { waiting: { reason: true } } } as const

const POD_FIELDS: Record<'metadata' | 'spec' | 'status', Fields> = {
  metadata: {
    name: true,
    namespace: true,
    uid: true,
    resourceVersion: true,
    deletionTimestamp: true,
    labels: true,
    annotations: { 'kubernetes.io/config.mirror': true },
    ownerReferences: true,
  },
  spec: {
    nodeName: true,
    priorityClassName: true,
    terminationGracePeriodSeconds: true,
    nodeSelector: true,
    tolerations: true,
    volumes: { name: true, emptyDir: {}, ephemeral: {}, persistentVolumeClaim: true },
    containers: { resources: { requests: true } },
  },
  status: {
    phase: true,
    conditions: { type: true, status: true },
    containerStatuses: CONTAINER_STATUS,
    initContainerStatuses: CONTAINER_STATUS,
  },
}

const NODE_FIELDS: Fields = {
  metadata: {
    name: true,
    uid: true,
    resourceVersion: true,
    creationTimestamp: true,
    deletionTimestamp: true,
    labels: true,
    annotations: true,
  },
  spec: true,
  status: {
    conditions: { type: true, status: true, reason: true, lastTransitionTime: true },
    addresses: true,
    capacity: true,
    allocatable: true,
    nodeInfo: true,
  },
}

type Share = (value: unknown) => unknown

function select(value: unknown, fields: true | Fields, finish: Share = (kept) => kept): unknown {
  if (fields === true) return value
  if (Array.isArray(value)) return value.map((item) => select(item, fields))
  if (!isRecord(value)) return value
  const kept: Record<string, unknown> = {}
  for (const [field, inner] of Object.entries(fields)) {
    if (value[field] !== undefined) kept[field] = finish(select(value[field], inner))
  }
  return kept
}

export const trimNode = (node: Node): Node => select(node, NODE_FIELDS) as Node

const MAX_SHARED = 20_000

/** Replicas have equal labels, owners, tolerations and requests. Cached objects are frozen, so they can share one copy. */
function createSharing(): Share {
  const shared = new Map<string, unknown>()
  return (value) => {
    if (typeof value !== 'object') return value
    const key = JSON.stringify(value)
    if (shared.has(key)) return shared.get(key)
    if (shared.size >= MAX_SHARED) shared.clear()
    shared.set(key, value)
    return value
  }
}

export function createPodTrimmer(): (pod: RoomPod) => RoomPod {
  const share = createSharing()
  return (pod) => {
    const { labels = {} } = pod.metadata
    // Providers read these in full: see `ClusterApi`.
    if (labels[Label.managedBy] === OPERATOR_NAME || labels['tier'] === 'control-plane') return pod
    // Other volumes do not affect a drain, and the service account's has a different name in every pod.
    const volumes = pod.spec?.volumes?.filter((one) => one.emptyDir ?? one.ephemeral ?? one.persistentVolumeClaim)
    return {
      metadata: select(pod.metadata, POD_FIELDS.metadata, share),
      spec: select({ ...pod.spec, volumes }, POD_FIELDS.spec, share),
      status: share(select(pod.status, POD_FIELDS.status)),
    } as RoomPod
  }
}

/** A client for the informer of one kind. It trims page by page, so the full objects of a list never pile up. */
export function trimmingClient<K extends KubeObject>(client: KubeClient, trimKind: (object: K) => K): KubeClient {
  const trim = <T extends KubeObject>(object: KubeObject): T => trimKind(object as K) as KubeObject as T
  return {
    ...client,
    async list<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions) {
      const page = await client.list(type, options)
      return { ...page, items: page.items.map(trim<T>) }
    },
    async *watch<T extends KubeObject>(type: ResourceType<T>, options: WatchOptions) {
      for await (const event of client.watch(type, options))
        yield event.type === 'BOOKMARK' ? event : { type: event.type, object: trim<T>(event.object) }
    },
  }
}

/** A CEL health check may read any field of the kinds it names, so those are cached whole. */
export const untrimmedKinds = ({ spec }: ManagedCluster): string[] =>
  ['nodes', 'pods'].filter((kind) => spec.healthChecks.some(({ cel }) => cel?.expression.includes(kind)))
