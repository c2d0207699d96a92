/** Reduces objects to the fields that Kobe reads, before they are cached. `trim-pod.ts` does that for pods. */

import type { Deployment } from '../../api/builtin/apps.ts'
import type { CronJob, Job } from '../../api/builtin/batch.ts'
import type { KubeEvent, LimitRange, ResourceQuota, Service } from '../../api/builtin/core.ts'
import type { WebhookConfiguration } from '../../api/builtin/extensions.ts'
import type { Node } from '../../api/builtin/node.ts'
import type { PriorityClass } from '../../api/builtin/pod.ts'
import type { ResourceSlice } from '../../api/builtin/resource-slice.ts'
import type { CsiNode, PersistentVolume } from '../../api/builtin/storage.ts'
import { controllerOf, type KubeObject } from '../../api/resource.ts'
import { Annotation } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { isDecided } from '../../core/drain/last-attempts.ts'
import { BOUND_BY_CONTROLLER, PROVISIONED_BY, SELECTED_NODE } from '../../core/placement/only-copies.ts'
import { MIGRATED_DISKS, ZONE_LABELS } from '../../core/placement/volume-filters.ts'
import { each, type Fields, select } from './select-fields.ts'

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

const trimmer =
  <T>(fields: Fields) =>
  (object: T): T =>
    select(object, fields) as T

const IDENTITY = { name: true, namespace: true, uid: true, resourceVersion: true } as const

export const trimNode = trimmer<Node>(NODE_FIELDS)
export const trimVolume = trimmer<PersistentVolume>({
  metadata: {
    ...IDENTITY,
    labels: each(Object.keys(ZONE_LABELS)),
    annotations: each([BOUND_BY_CONTROLLER, PROVISIONED_BY]),
  },
  spec: {
    claimRef: each(['name', 'namespace', 'uid']),
    accessModes: true,
    nodeAffinity: true,
    persistentVolumeReclaimPolicy: true,
    local: {},
    hostPath: {},
    csi: { driver: true },
    ...each(Object.keys(MIGRATED_DISKS), {}),
  },
  status: { phase: true },
})
export const trimClaim = trimmer<KubeObject>({
  metadata: { ...IDENTITY, ownerReferences: true, annotations: each([SELECTED_NODE]) },
})
export const trimCsiNode = trimmer<CsiNode>({ metadata: IDENTITY, spec: { drivers: each(['name', 'allocatable']) } })
export const trimService = trimmer<Service>({
  metadata: IDENTITY,
  spec: each(['type', 'selector', 'externalTrafficPolicy']),
})
export const trimNamespace = trimmer<KubeObject>({
  metadata: { ...IDENTITY, labels: true, deletionTimestamp: true, managedFields: { time: true } },
})
export const trimQuota = trimmer<ResourceQuota>({ metadata: IDENTITY, spec: true, status: true })
export const trimLimitRange = trimmer<LimitRange>({ metadata: IDENTITY, spec: true })
export const trimPriorityClass = trimmer<PriorityClass>({
  metadata: IDENTITY,
  ...each(['value', 'globalDefault', 'preemptionPolicy']),
})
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
    ownerReferences: {},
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

const NODE_CONSTRAINTS: Fields = {
  ...each(['nodeName', 'nodeSelector', 'tolerations']),
  affinity: each(['nodeAffinity']),
}

const WORKLOAD_FIELDS = workloadFields({})

/** The fields kept of a workload that is scaled to zero. It has no pods, so only its template shows where it could run. */
const IDLE_WORKLOAD_FIELDS = workloadFields(NODE_CONSTRAINTS)

export function trimWorkload<T>(workload: T): T {
  const { spec } = workload as Partial<Deployment>
  const isIdle = spec?.replicas === 0 && controllerOf(workload as Deployment)?.kind !== 'Deployment'
  return trimmer<T>(isIdle ? IDLE_WORKLOAD_FIELDS : WORKLOAD_FIELDS)(workload)
}

const JOB_FIELDS: Fields = {
  metadata: { ...IDENTITY, deletionTimestamp: true },
  spec: each(['backoffLimit', 'backoffLimitPerIndex', 'podFailurePolicy', 'podReplacementPolicy']),
  status: { failed: true, uncountedTerminatedPods: { failed: true } },
}

/** The fields kept of a suspended Job. It has no pods, so only its template shows where it could run. */
const SUSPENDED_JOB_FIELDS: Fields = {
  ...JOB_FIELDS,
  spec: { ...(JOB_FIELDS['spec'] as Fields), suspend: true, template: { spec: NODE_CONSTRAINTS } },
}

/** Most Jobs of a cluster have ended. Nothing reads how, so they all share this spec and status. */
const DECIDED_JOB: Pick<Job, 'spec' | 'status'> = {
  spec: { template: { spec: { containers: [] } } },
  status: { conditions: [{ type: 'Complete', status: 'True' }] },
}

export function trimJob(job: Job): Job {
  if (isDecided(job)) return { metadata: trimToName(job).metadata, ...DECIDED_JOB }
  return trimmer<Job>(job.spec.suspend ? SUSPENDED_JOB_FIELDS : JOB_FIELDS)(job)
}

export const trimCronJob = trimmer<CronJob>({
  metadata: { ...IDENTITY, deletionTimestamp: true },
  spec: { jobTemplate: { spec: { template: { spec: NODE_CONSTRAINTS } } } },
})

/** Devices are only counted, and a node may have hundreds, so this one object stands for each of them. */
const DEVICE = {}

const trimSliceFields = trimmer<ResourceSlice>({
  metadata: IDENTITY,
  spec: { ...each(['driver', 'nodeName']), pool: each(['name', 'generation']) },
})

export function trimSlice(slice: ResourceSlice): ResourceSlice {
  const { metadata, spec } = trimSliceFields(slice)
  return { metadata, spec: { ...spec, devices: slice.spec.devices?.map(() => DEVICE) ?? [] } }
}

/** Returns the kinds that are cached with all of their fields, because a CEL health check names them and may read any field. */
export const untrimmedKinds = ({ spec }: ManagedCluster): string[] =>
  ['nodes', 'pods'].filter((kind) => spec.healthChecks.some(({ cel }) => cel?.expression.includes(kind)))
