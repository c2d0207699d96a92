/**
 * The rules of Kubernetes that only writes must obey. No code may rely on them: earlier releases stored objects that break them, and those
 * still load from files and can be updated. A new rule belongs here, because a rule in `validation/` also refuses such a file.
 */
import type { Strategy } from '../../registry/resource-definition.ts'
import { checking, comparing, type Field, type Rule } from '../validation/field.ts'
import * as cluster from './cluster.ts'
import { checkCronJob, checkJob, checkJobIndexes } from './jobs.ts'
import * as network from './network.ts'
import { checkNewPod, checkPod, checkPodStatus, checkTemplate } from './pod.ts'
import { checkAnnotationUpdate } from './pod-annotations.ts'
import * as storage from './storage.ts'

interface KindRules {
  readonly write?: Rule
  readonly status?: Rule
  readonly create?: Rule
  readonly update?: (next: Field, old: Field) => void
}

const workload: KindRules = { write: (object) => checkTemplate(object.get('spec.template')) }

const RULES: Readonly<Record<string, KindRules>> = {
  'core.v1.Pod': { write: checkPod, create: checkNewPod, update: checkAnnotationUpdate, status: checkPodStatus },
  'core.v1.PodTemplate': { write: (object) => checkTemplate(object.get('template')) },
  'core.v1.ReplicationController': workload,
  'core.v1.Service': { write: network.checkService },
  'core.v1.Endpoints': { write: network.checkEndpoints },
  'core.v1.Event': { write: cluster.checkEvent },
  'core.v1.Namespace': { create: cluster.checkNamespace },
  'core.v1.Node': { write: cluster.checkNode, status: cluster.checkNodeStatus },
  'core.v1.Secret': { write: cluster.checkSecret },
  'core.v1.PersistentVolume': { write: storage.checkVolume },
  'core.v1.PersistentVolumeClaim': { write: storage.checkClaim, update: storage.checkClaimUpdate },
  'apps.v1.ControllerRevision': { create: (revision) => revision.get('data').required('data is mandatory') },
  'apps.v1.DaemonSet': workload,
  'apps.v1.Deployment': { write: cluster.checkDeployment },
  'apps.v1.ReplicaSet': workload,
  'apps.v1.StatefulSet': workload,
  'autoscaling.v2.HorizontalPodAutoscaler': { write: cluster.checkAutoscaler },
  'batch.v1.CronJob': { write: checkCronJob },
  'batch.v1.Job': { write: checkJob, status: checkJobIndexes },
  'discovery.v1.EndpointSlice': {
    write: network.checkEndpointSlice,
    create: network.checkAddressFamily,
    update: network.checkAddressFamily,
  },
  'events.v1.Event': { create: cluster.checkNewEvent },
  'networking.v1.Ingress': { create: network.checkNewIngress },
  'networking.v1.IngressClass': { write: network.checkIngressClass },
  'networking.v1.IPAddress': { write: network.checkIpAddress },
  'networking.v1.NetworkPolicy': { write: network.checkNetworkPolicy },
  'networking.v1.ServiceCIDR': { write: network.checkServiceCidr },
  'node.v1.RuntimeClass': { write: cluster.checkRuntimeClass },
  'scheduling.v1.PriorityClass': { create: cluster.checkPriorityClass },
  'storage.v1.CSIDriver': { write: storage.checkDriver },
  'storage.v1.CSINode': { write: storage.checkCsiNode },
  'storage.v1.CSIStorageCapacity': { write: storage.checkCapacity },
  'storage.v1.StorageClass': { write: storage.checkStorageClass },
  'storage.v1.VolumeAttributesClass': { write: storage.checkAttributesClass },
}

/** `name` is the schema definition of the kind. */
export function withRules(name: string, own: Strategy): Strategy {
  const { write, status, create, update } = RULES[name.replace('io.k8s.api.', '')] ?? {}
  return {
    ...own,
    ...(write && { validateWrite: checking(write) }),
    ...(status && { validateStatus: both(own.validateStatus, checking(status)) }),
    ...(create && { validateCreate: both(own.validateCreate, checking(create)) }),
    ...(update && { validateUpdate: both(own.validateUpdate, comparing(update)) }),
  }
}

const both =
  <Args extends unknown[], Item>(first: ((...args: Args) => Item[]) | undefined, second: (...args: Args) => Item[]) =>
  (...args: Args): Item[] => [...(first?.(...args) ?? []), ...second(...args)]
