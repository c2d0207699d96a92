/** Behaviour of built-in kinds beyond their schemas, by group and kind. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { NO_CLASSES } from '../priority-classes.ts'
import { NOTHING_TAKEN } from '../service-addresses.ts'
import { clusterRoleBindingStrategy, clusterRoleStrategy, roleBindingStrategy, roleStrategy } from './access.ts'
import { mutatingWebhookStrategy, validatingWebhookStrategy } from './admission.ts'
import {
  mutatingBindingStrategy,
  mutatingPolicyStrategy,
  validatingBindingStrategy,
  validatingPolicyStrategy,
} from './admission-policies.ts'
import { autoscalerStrategy } from './autoscaling.ts'
import { configMapStrategy, namespaceStrategy, nodeStrategy, secretStrategy } from './configuration.ts'
import * as devices from './devices.ts'
import { flowSchemaStrategy, priorityLevelStrategy } from './flow-control.ts'
import { cronJobStrategy, jobStrategy } from './jobs.ts'
import * as others from './others.ts'
import { createPodStrategy } from './pod.ts'
import { resourceQuotaStrategy } from './quota.ts'
import { createServiceStrategy } from './service.ts'
import { signingRequestStrategy } from './signing-request.ts'
import { statefulSetStrategy } from './stateful-set.ts'
import * as storage from './storage.ts'
import {
  daemonSetStrategy,
  deploymentStrategy,
  replicaSetStrategy,
  replicationControllerStrategy,
} from './workloads.ts'

const ADMISSION = 'admissionregistration.k8s.io'
const RBAC = 'rbac.authorization.k8s.io'

const STRATEGIES: Readonly<Record<string, Strategy>> = {
  '/Namespace': namespaceStrategy,
  '/ConfigMap': configMapStrategy,
  '/Secret': secretStrategy,
  '/Node': nodeStrategy,
  '/Pod': createPodStrategy(NO_CLASSES),
  '/Event': others.eventStrategy,
  '/Service': createServiceStrategy(() => NOTHING_TAKEN),
  '/PodTemplate': others.podTemplateStrategy,
  '/Endpoints': others.endpointsStrategy,
  '/LimitRange': others.limitRangeStrategy,
  '/PersistentVolume': storage.persistentVolumeStrategy,
  '/PersistentVolumeClaim': storage.persistentVolumeClaimStrategy,
  '/ResourceQuota': resourceQuotaStrategy,
  '/ReplicationController': replicationControllerStrategy,
  'apps/ControllerRevision': others.revisionStrategy,
  'apps/DaemonSet': daemonSetStrategy,
  'apps/Deployment': deploymentStrategy,
  'apps/ReplicaSet': replicaSetStrategy,
  'apps/StatefulSet': statefulSetStrategy,
  'autoscaling/HorizontalPodAutoscaler': autoscalerStrategy,
  'batch/CronJob': cronJobStrategy,
  'batch/Job': jobStrategy,
  'certificates.k8s.io/CertificateSigningRequest': signingRequestStrategy,
  'coordination.k8s.io/Lease': others.leaseStrategy,
  'discovery.k8s.io/EndpointSlice': others.endpointSliceStrategy,
  'events.k8s.io/Event': others.newEventStrategy,
  'apiregistration.k8s.io/APIService': others.apiServiceStrategy,
  'flowcontrol.apiserver.k8s.io/FlowSchema': flowSchemaStrategy,
  'flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration': priorityLevelStrategy,
  'networking.k8s.io/Ingress': others.ingressStrategy,
  'networking.k8s.io/IngressClass': others.ingressClassStrategy,
  'networking.k8s.io/NetworkPolicy': others.networkPolicyStrategy,
  'networking.k8s.io/IPAddress': others.ipAddressStrategy,
  'networking.k8s.io/ServiceCIDR': others.serviceCidrStrategy,
  'node.k8s.io/RuntimeClass': others.runtimeClassStrategy,
  'policy/PodDisruptionBudget': others.podDisruptionBudgetStrategy,
  'resource.k8s.io/ResourceClaim': devices.resourceClaimStrategy,
  'resource.k8s.io/ResourceClaimTemplate': devices.resourceClaimTemplateStrategy,
  'resource.k8s.io/DeviceClass': devices.deviceClassStrategy,
  'resource.k8s.io/ResourceSlice': devices.resourceSliceStrategy,
  'scheduling.k8s.io/PriorityClass': others.priorityClassStrategy,
  'storage.k8s.io/CSIDriver': storage.csiDriverStrategy,
  'storage.k8s.io/CSINode': storage.csiNodeStrategy,
  'storage.k8s.io/CSIStorageCapacity': storage.storageCapacityStrategy,
  'storage.k8s.io/VolumeAttachment': storage.volumeAttachmentStrategy,
  'storage.k8s.io/StorageClass': storage.storageClassStrategy,
  'storage.k8s.io/VolumeAttributesClass': storage.volumeAttributesClassStrategy,
  [`${ADMISSION}/MutatingWebhookConfiguration`]: mutatingWebhookStrategy,
  [`${ADMISSION}/ValidatingWebhookConfiguration`]: validatingWebhookStrategy,
  [`${ADMISSION}/MutatingAdmissionPolicy`]: mutatingPolicyStrategy,
  [`${ADMISSION}/ValidatingAdmissionPolicy`]: validatingPolicyStrategy,
  [`${ADMISSION}/MutatingAdmissionPolicyBinding`]: mutatingBindingStrategy,
  [`${ADMISSION}/ValidatingAdmissionPolicyBinding`]: validatingBindingStrategy,
  [`${RBAC}/ClusterRole`]: clusterRoleStrategy,
  [`${RBAC}/ClusterRoleBinding`]: clusterRoleBindingStrategy,
  [`${RBAC}/Role`]: roleStrategy,
  [`${RBAC}/RoleBinding`]: roleBindingStrategy,
}

export function strategyOf(group: string, kind: string): Strategy | undefined {
  return STRATEGIES[`${group}/${kind}`]
}
