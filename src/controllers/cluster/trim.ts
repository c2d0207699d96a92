/** Reduces objects to the fields that Kobe reads, before they are cached. Most of a pod is of no interest to a drain. */

import { LRUCache } from 'lru-cache'
import type { Deployment } from '../../api/builtin/apps.ts'
import type { KubeEvent, LimitRange, ResourceQuota, Service } from '../../api/builtin/core.ts'
import type { WebhookConfiguration } from '../../api/builtin/extensions.ts'
import type { Node } from '../../api/builtin/node.ts'
import { isFinished, type TrimmedPod } from '../../api/builtin/pod.ts'
import type { CsiNode, PersistentVolume } from '../../api/builtin/storage.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf, type KubeObject } from '../../api/resource.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { isRecord } from '../../base/is-record.ts'
import { DISRUPTION_ANNOTATIONS, saysDoNotDisrupt } from '../../core/drain/do-not-disrupt.ts'
import { DAEMON_EVICTION_ANNOTATIONS } from '../../core/nodes/run/stop-daemons.ts'
import { DEFAULT_SCHEDULER } from '../../core/placement/filters.ts'
import { INLINE_DISKS } from '../../core/placement/model.ts'
import { SELECTED_NODE } from '../../core/placement/only-copies.ts'
import { hardSpreadOf } from '../../core/placement/topology-spread.ts'
import { ZONE_LABELS } from '../../core/placement/volume-filters.ts'

/** A tree of the fields to keep. `true` keeps a field with all of its content. An array is trimmed item by item. */
interface Fields {
  readonly [field: string]: true | Fields
}

const each = (fields: readonly string[], inner: true | Fields = true): Fields =>
  Object.fromEntries(fields.map((field) => [field, inner]))

const REQUIRED = { requiredDuringSchedulingIgnoredDuringExecution: true } as const
const CONTAINER = {
  ...each(['name', 'restartPolicy', 'securityContext']),
  resources: each(['requests', 'limits']),
  ports: { hostPort: true, hostIP: true, protocol: true },
} as const
const VOLUME_SOURCES: Fields = {
  emptyDir: { medium: true },
  ...each(['ephemeral', 'hostPath', 'nfs', ...INLINE_DISKS], {}),
  persistentVolumeClaim: true,
}
const EXIT = { terminated: { exitCode: true } } as const
const CONTAINER_STATUS = { ready: true, state: { waiting: { reason: true }, ...EXIT }, lastState: EXIT } as const

const POD_FIELDS: Record<'metadata' | 'spec' | 'status', Fields> = {
  metadata: {
    name: true,
    namespace: true,
    uid: true,
    resourceVersion: true,
    creationTimestamp: true,
    deletionTimestamp: true,
    labels: true,
    annotations: each([
      'kubernetes.io/config.mirror',
      Annotation.waitForReady,
      ...DISRUPTION_ANNOTATIONS,
      ...DAEMON_EVICTION_ANNOTATIONS,
    ]),
    ownerReferences: true,
  },
  spec: {
    nodeName: true,
    restartPolicy: true,
    priorityClassName: true,
    terminationGracePeriodSeconds: true,
    nodeSelector: true,
    tolerations: true,
    volumes: { name: true, ...VOLUME_SOURCES },
    containers: CONTAINER,
    initContainers: CONTAINER,
    resources: each(['requests', 'limits']),
    overhead: true,
    affinity: each(['nodeAffinity', 'podAffinity', 'podAntiAffinity'], REQUIRED),
    topologySpreadConstraints: true,
    schedulerName: true,
    schedulingGates: true,
    priority: true,
    preemptionPolicy: true,
    resourceClaims: {},
    // These fields are needed to evaluate ResourceQuotas and Pod Security admission.
    ...each(['serviceAccountName', 'activeDeadlineSeconds', 'securityContext', 'os']),
    ...each(['hostNetwork', 'hostPID', 'hostIPC', 'hostUsers']),
  },
  status: {
    phase: true,
    conditions: each(['type', 'status', 'reason']),
    containerStatuses: CONTAINER_STATUS,
    initContainerStatuses: CONTAINER_STATUS,
  },
}

/** The fields kept of an unscheduled pod. They include the condition messages, which say why it cannot be scheduled. */
const PENDING_POD_FIELDS: typeof POD_FIELDS = {
  ...POD_FIELDS,
  status: { phase: true, nominatedNodeName: true, conditions: each(['type', 'status', 'reason', 'message']) },
}

/**
 * The status fields kept of DaemonSet pods and of pods with a restarted container. Other pods drop the container start
 * times, which differ in each pod and so keep pods from sharing one status object.
 */
const RESTARTED_STATUS_FIELDS: Fields = {
  ...POD_FIELDS.status,
  containerStatuses: {
    ...CONTAINER_STATUS,
    state: { ...CONTAINER_STATUS.state, running: true },
    lastState: { terminated: each(['exitCode', 'startedAt']) },
    restartCount: true,
  },
}

/** The condition fields kept of a pod that is not Ready. They include the time at which it stopped being Ready. */
const UNREADY_CONDITIONS: Fields = { conditions: each(['type', 'status', 'reason', 'lastTransitionTime']) }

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

const trimmer =
  <T>(fields: Fields) =>
  (object: T): T =>
    select(object, fields) as T

const IDENTITY = { name: true, namespace: true, uid: true, resourceVersion: true } as const

export const trimNode = trimmer<Node>(NODE_FIELDS)
export const trimVolume = trimmer<PersistentVolume>({
  metadata: { ...IDENTITY, labels: each(Object.keys(ZONE_LABELS)) },
  spec: {
    claimRef: each(['name', 'namespace', 'uid']),
    accessModes: true,
    nodeAffinity: true,
    persistentVolumeReclaimPolicy: true,
    local: {},
    hostPath: {},
    csi: { driver: true },
  },
  status: { phase: true },
})
export const trimClaim = trimmer<KubeObject>({
  metadata: { ...IDENTITY, ownerReferences: true, annotations: each([SELECTED_NODE]) },
})
export const trimCsiNode = trimmer<CsiNode>({ metadata: IDENTITY, spec: { drivers: each(['name', 'allocatable']) } })
export const trimService = trimmer<Service>({ metadata: IDENTITY, spec: each(['type', 'selector']) })
export const trimNamespace = trimmer<KubeObject>({
  metadata: { ...IDENTITY, labels: true, deletionTimestamp: true, managedFields: { time: true } },
})
export const trimQuota = trimmer<ResourceQuota>({ metadata: IDENTITY, spec: true, status: true })
export const trimLimitRange = trimmer<LimitRange>({ metadata: IDENTITY, spec: true })
export const trimToName = trimmer<KubeObject>({ metadata: IDENTITY })

export const trimWebhooks = trimmer<WebhookConfiguration>({
  metadata: IDENTITY,
  webhooks: {
    ...each(['name', 'failurePolicy', 'rules', 'namespaceSelector', 'objectSelector', 'matchConditions']),
    clientConfig: { service: true },
  },
})
export const trimOwner = trimmer<KubeObject>({
  metadata: { ...IDENTITY, ...each(['generation', 'deletionTimestamp']), annotations: each([Annotation.waitForReady]) },
})

export const trimEvent = trimmer<KubeEvent>({
  metadata: IDENTITY,
  involvedObject: { uid: true },
  ...each(['message', 'count', 'lastTimestamp']),
})

const workloadFields = (ofTemplate: Fields): Fields => ({
  metadata: {
    ...IDENTITY,
    ...each(['generation', 'deletionTimestamp', 'labels']),
    annotations: each([Annotation.waitForReady, Annotation.startFirst, Annotation.deploymentRevision]),
  },
  spec: {
    ...each(['replicas', 'paused', 'strategy', 'podManagementPolicy', 'minReadySeconds']),
    template: {
      metadata: { annotations: each([Annotation.restartedAt, Annotation.startFirst]) },
      spec: {
        ...ofTemplate,
        ...each(['nodeName', 'priorityClassName', 'runtimeClassName']),
        ...each(['containers', 'initContainers'], each(['name', 'resources'])),
      },
    },
  },
  status: {
    ...each(['observedGeneration', 'replicas', 'updatedReplicas', 'availableReplicas', 'updateRevision']),
    conditions: each(['type', 'status', 'message']),
  },
})

const WORKLOAD_FIELDS = workloadFields({})

/** The fields kept of a workload that is scaled to zero. It has no pods, so only its template shows where it could run. */
const IDLE_WORKLOAD_FIELDS = workloadFields({
  ...each(['nodeSelector', 'tolerations']),
  affinity: each(['nodeAffinity']),
})

export function trimWorkload<T>(workload: T): T {
  const { spec, status } = workload as Partial<Deployment>
  const isIdle =
    !status?.replicas && spec?.replicas === 0 && controllerOf(workload as Deployment)?.kind !== 'Deployment'
  return trimmer<T>(isIdle ? IDLE_WORKLOAD_FIELDS : WORKLOAD_FIELDS)(workload)
}

const MAX_SHARED = 20_000

/**
 * Returns a function that deduplicates equal values. Replicas have equal labels, owners, tolerations and requests, and
 * can safely share one copy because cached objects are frozen.
 */
function createSharing(): Share {
  const shared = new LRUCache<string, object>({ max: MAX_SHARED })
  return (value) => {
    if (typeof value !== 'object' || value === null) return value
    const key = JSON.stringify(value)
    if (shared.has(key)) return shared.get(key)
    shared.set(key, value)
    return value
  }
}

/** Reports whether a pod is Kobe's own or part of the control plane. Providers read these pods from the cache, so they are not trimmed. */
export const isReadByProviders = ({ metadata: { labels = {} } }: TrimmedPod): boolean =>
  labels[Label.managedBy] === OPERATOR_NAME || labels['tier'] === 'control-plane'

export function createPodTrimmer(): (pod: TrimmedPod) => TrimmedPod {
  const share = createSharing()
  return (pod) => {
    if (isReadByProviders(pod)) return pod
    const fields = pod.spec?.nodeName ? POD_FIELDS : PENDING_POD_FIELDS
    return {
      metadata: select(pod.metadata, fields.metadata, share),
      spec: select(withoutRoutine(pod), fields.spec, share),
      status: share(
        select(
          pod.status,
          saysDoNotDisrupt(pod.metadata.annotations)
            ? { ...statusFieldsOf(pod), startTime: true }
            : statusFieldsOf(pod),
        ),
      ),
    } as TrimmedPod
  }
}

function statusFieldsOf(pod: TrimmedPod): Fields {
  if (!pod.spec?.nodeName) return PENDING_POD_FIELDS.status
  const hasRestarted = pod.status?.containerStatuses?.some(({ lastState }) => lastState?.terminated)
  const fields = hasRestarted || controllerOf(pod)?.kind === 'DaemonSet' ? RESTARTED_STATUS_FIELDS : POD_FIELDS.status
  return isFinished(pod) || hasReadyCondition(pod) ? fields : { ...fields, ...UNREADY_CONDITIONS }
}

/**
 * Returns a pod's spec without the default values and the parts that Kobe never reads, such as token volumes. This
 * saves memory, because strings and values that differ in each pod cannot be shared among pods.
 */
function withoutRoutine(pod: TrimmedPod): object {
  const { volumes, schedulerName, preemptionPolicy, affinity, nodeName, restartPolicy, serviceAccountName } =
    pod.spec ?? {}
  const isBoundDaemon = nodeName !== undefined && controllerOf(pod)?.kind === 'DaemonSet'
  const spread = hardSpreadOf(pod)
  return {
    ...pod.spec,
    volumes: volumes?.filter((volume) => Object.keys(volume).some((source) => source in VOLUME_SOURCES)),
    restartPolicy: restartPolicy === 'Always' ? undefined : restartPolicy,
    serviceAccountName: serviceAccountName === 'default' ? undefined : serviceAccountName,
    schedulerName: schedulerName === DEFAULT_SCHEDULER ? undefined : schedulerName,
    preemptionPolicy: preemptionPolicy === 'Never' ? preemptionPolicy : undefined,
    affinity: isBoundDaemon ? { ...affinity, nodeAffinity: undefined } : affinity,
    topologySpreadConstraints: spread.length === 0 ? undefined : spread,
  }
}

/** Returns the kinds that are cached with all of their fields, because a CEL health check names them and may read any field. */
export const untrimmedKinds = ({ spec }: ManagedCluster): string[] =>
  ['nodes', 'pods'].filter((kind) => spec.healthChecks.some(({ cel }) => cel?.expression.includes(kind)))
