/** Reduces a pod to the fields that Kobe reads, before it is cached. Most of a pod is of no interest to a drain. */

import { LRUCache } from 'lru-cache'
import type { Quantities } from '../../api/builtin/common.ts'
import { containerStatusesOf, isFinished, type TrimmedContainer, type TrimmedPod } from '../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../api/node-facts.ts'
import { controllerOf } from '../../api/resource.ts'
import { Annotation, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { DISRUPTION_ANNOTATIONS, saysDoNotDisrupt } from '../../core/drain/do-not-disrupt.ts'
import { INDEX_FAILURES } from '../../core/drain/last-attempts.ts'
import { GROUP_SIZE } from '../../core/drain/pod-groups.ts'
import { hasWaitedForNode } from '../../core/nodes/availability/pod-health.ts'
import { DAEMON_EVICTION_ANNOTATIONS } from '../../core/nodes/run/stop-daemons.ts'
import { dataDirsOf } from '../../core/placement/empty-dirs.ts'
import { DEFAULT_SCHEDULER } from '../../core/placement/filters.ts'
import { hostFoldersOf } from '../../core/placement/host-folders.ts'
import { INLINE_DISKS } from '../../core/placement/model.ts'
import type { Granted } from '../../core/placement/requests.ts'
import { hardSpreadOf } from '../../core/placement/topology-spread.ts'
import { each, type Fields, type Share, select } from './select-fields.ts'

const REQUIRED = { requiredDuringSchedulingIgnoredDuringExecution: true } as const
const CONTAINER = {
  ...each(['name', 'restartPolicy', 'securityContext']),
  resources: each(['requests', 'limits']),
  ports: { hostPort: true, hostIP: true, protocol: true },
} as const
const VOLUME_SOURCES: Fields = {
  emptyDir: { medium: true },
  hostPath: true,
  ...each(['ephemeral', 'nfs', ...INLINE_DISKS], {}),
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
      GROUP_SIZE,
      INDEX_FAILURES,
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
    schedulingGroup: true,
    evictionResponders: { name: true },
    // These fields are needed to evaluate ResourceQuotas and Pod Security admission.
    ...each(['serviceAccountName', 'activeDeadlineSeconds', 'securityContext', 'os']),
    ...each(['hostNetwork', 'hostPID', 'hostIPC', 'hostUsers']),
  },
  status: {
    phase: true,
    conditions: each(['type', 'status', 'reason']),
    containerStatuses: CONTAINER_STATUS,
    initContainerStatuses: CONTAINER_STATUS,
    extendedResourceClaimStatus: {},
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
    lastState: { terminated: each(['exitCode', 'startedAt', 'finishedAt']) },
    restartCount: true,
  },
}

/** The condition fields kept of a pod that is not Ready. They include the time at which it stopped being Ready. */
const UNREADY_CONDITIONS: Fields = { conditions: each(['type', 'status', 'reason', 'lastTransitionTime']) }

/** The spec fields kept of a pod that may have data on its node. Other pods drop their mounts, whose names differ in each pod. */
const withMounts = (spec: Fields): Fields => ({
  ...spec,
  ...each(['containers', 'initContainers'], { ...CONTAINER, volumeMounts: each(['name', 'readOnly', 'mountPath']) }),
})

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
    const known = shared.get(key)
    if (known === undefined) shared.set(key, value)
    return known ?? value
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
    const hasData = hostFoldersOf(pod).length + dataDirsOf(pod).length > 0
    return {
      metadata: select(pod.metadata, fields.metadata, share),
      spec: select(withoutRoutine(pod), hasData ? withMounts(fields.spec) : fields.spec, share),
      status: share(
        select(
          pod.status,
          saysDoNotDisrupt(pod.metadata.annotations) || hasWaitedForNode(pod)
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
  const usual = hasRestarted || controllerOf(pod)?.kind === 'DaemonSet' ? RESTARTED_STATUS_FIELDS : POD_FIELDS.status
  const fields = isBeingResized(pod) ? withAllocation(usual) : usual
  return isFinished(pod) || hasReadyCondition(pod) ? fields : { ...fields, ...UNREADY_CONDITIONS }
}

/** Reports whether the status of the pod or a container has other requests than its spec. For other pods, it would only repeat the spec. */
function isBeingResized(pod: TrimmedPod): boolean {
  const { containers = [], initContainers = [], resources: ofPod } = pod.spec ?? {}
  const differs = ({ resources, allocatedResources }: Granted = {}, wanted: Quantities = {}): boolean =>
    [resources?.requests, allocatedResources].some(
      (actual) => actual !== undefined && (actual['cpu'] !== wanted['cpu'] || actual['memory'] !== wanted['memory']),
    )
  if (ofPod?.requests !== undefined && differs(pod.status, ofPod.requests)) return true
  return containerStatusesOf(pod).some((status) => {
    const isNamed = ({ name }: TrimmedContainer): boolean => name === status.name
    return differs(status, (containers.find(isNamed) ?? initContainers.find(isNamed))?.resources?.requests)
  })
}

const GRANTED: Fields = { resources: { requests: true }, allocatedResources: true }

const withAllocation = (fields: Fields): Fields => ({
  ...fields,
  ...GRANTED,
  containerStatuses: { ...(fields['containerStatuses'] as Fields), ...GRANTED, name: true },
  initContainerStatuses: { ...CONTAINER_STATUS, ...GRANTED, name: true },
})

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
