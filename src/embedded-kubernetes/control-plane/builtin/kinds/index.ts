/** Maps each built-in group and kind to its strategy: the defaults and validation that its schema does not express. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { NO_CLASSES } from '../priority-classes.ts'
import { NOTHING_TAKEN } from '../service-addresses.ts'
import {
  mutatingBindingStrategy,
  mutatingPolicyStrategy,
  validatingBindingStrategy,
  validatingPolicyStrategy,
} from './admission-policy.ts'
import { apiServiceStrategy } from './api-service.ts'
import { signingRequestStrategy } from './certificate-signing-request.ts'
import { configMapStrategy } from './config-map.ts'
import { revisionStrategy } from './controller-revision.ts'
import { cronJobStrategy } from './cron-job.ts'
import { csiDriverStrategy } from './csi-driver.ts'
import { csiNodeStrategy } from './csi-node.ts'
import { storageCapacityStrategy } from './csi-storage-capacity.ts'
import { daemonSetStrategy } from './daemon-set.ts'
import { deploymentStrategy } from './deployment.ts'
import { deviceClassStrategy } from './device-class.ts'
import { endpointSliceStrategy } from './endpoint-slice.ts'
import { endpointsStrategy } from './endpoints.ts'
import { eventStrategy, newEventStrategy } from './event.ts'
import { flowSchemaStrategy } from './flow-schema.ts'
import { autoscalerStrategy } from './horizontal-pod-autoscaler.ts'
import { ingressStrategy } from './ingress.ts'
import { ingressClassStrategy } from './ingress-class.ts'
import { ipAddressStrategy } from './ip-address.ts'
import { jobStrategy } from './job/strategy.ts'
import { leaseStrategy } from './lease.ts'
import { limitRangeStrategy } from './limit-range.ts'
import { namespaceStrategy } from './namespace.ts'
import { networkPolicyStrategy } from './network-policy.ts'
import { nodeStrategy } from './node.ts'
import { persistentVolumeStrategy } from './persistent-volume.ts'
import { persistentVolumeClaimStrategy } from './persistent-volume-claim.ts'
import { createPodStrategy } from './pod/strategy.ts'
import { podDisruptionBudgetStrategy } from './pod-disruption-budget.ts'
import { podTemplateStrategy } from './pod-template.ts'
import { priorityClassStrategy } from './priority-class.ts'
import { priorityLevelStrategy } from './priority-level-configuration.ts'
import { replicaSetStrategy } from './replica-set.ts'
import { replicationControllerStrategy } from './replication-controller.ts'
import { resourceClaimStrategy, resourceClaimTemplateStrategy } from './resource-claim.ts'
import { resourceQuotaStrategy } from './resource-quota.ts'
import { resourceSliceStrategy } from './resource-slice.ts'
import { clusterRoleStrategy, roleStrategy } from './role.ts'
import { clusterRoleBindingStrategy, roleBindingStrategy } from './role-binding.ts'
import { runtimeClassStrategy } from './runtime-class.ts'
import { secretStrategy } from './secret.ts'
import { createServiceStrategy } from './service/strategy.ts'
import { serviceCidrStrategy } from './service-cidr.ts'
import { statefulSetStrategy } from './stateful-set.ts'
import { storageClassStrategy } from './storage-class.ts'
import { volumeAttachmentStrategy } from './volume-attachment.ts'
import { volumeAttributesClassStrategy } from './volume-attributes-class.ts'
import { mutatingWebhookStrategy, validatingWebhookStrategy } from './webhook-configuration.ts'

const ADMISSION = 'admissionregistration.k8s.io'
const RBAC = 'rbac.authorization.k8s.io'

const STRATEGIES: Readonly<Record<string, Strategy>> = {
  '/Namespace': namespaceStrategy,
  '/ConfigMap': configMapStrategy,
  '/Secret': secretStrategy,
  '/Node': nodeStrategy,
  '/Pod': createPodStrategy(NO_CLASSES),
  '/Event': eventStrategy,
  '/Service': createServiceStrategy(() => NOTHING_TAKEN),
  '/PodTemplate': podTemplateStrategy,
  '/Endpoints': endpointsStrategy,
  '/LimitRange': limitRangeStrategy,
  '/PersistentVolume': persistentVolumeStrategy,
  '/PersistentVolumeClaim': persistentVolumeClaimStrategy,
  '/ResourceQuota': resourceQuotaStrategy,
  '/ReplicationController': replicationControllerStrategy,
  'apps/ControllerRevision': revisionStrategy,
  'apps/DaemonSet': daemonSetStrategy,
  'apps/Deployment': deploymentStrategy,
  'apps/ReplicaSet': replicaSetStrategy,
  'apps/StatefulSet': statefulSetStrategy,
  'autoscaling/HorizontalPodAutoscaler': autoscalerStrategy,
  'batch/CronJob': cronJobStrategy,
  'batch/Job': jobStrategy,
  'certificates.k8s.io/CertificateSigningRequest': signingRequestStrategy,
  'coordination.k8s.io/Lease': leaseStrategy,
  'discovery.k8s.io/EndpointSlice': endpointSliceStrategy,
  'events.k8s.io/Event': newEventStrategy,
  'apiregistration.k8s.io/APIService': apiServiceStrategy,
  'flowcontrol.apiserver.k8s.io/FlowSchema': flowSchemaStrategy,
  'flowcontrol.apiserver.k8s.io/PriorityLevelConfiguration': priorityLevelStrategy,
  'networking.k8s.io/Ingress': ingressStrategy,
  'networking.k8s.io/IngressClass': ingressClassStrategy,
  'networking.k8s.io/NetworkPolicy': networkPolicyStrategy,
  'networking.k8s.io/IPAddress': ipAddressStrategy,
  'networking.k8s.io/ServiceCIDR': serviceCidrStrategy,
  'node.k8s.io/RuntimeClass': runtimeClassStrategy,
  'policy/PodDisruptionBudget': podDisruptionBudgetStrategy,
  'resource.k8s.io/ResourceClaim': resourceClaimStrategy,
  'resource.k8s.io/ResourceClaimTemplate': resourceClaimTemplateStrategy,
  'resource.k8s.io/DeviceClass': deviceClassStrategy,
  'resource.k8s.io/ResourceSlice': resourceSliceStrategy,
  'scheduling.k8s.io/PriorityClass': priorityClassStrategy,
  'storage.k8s.io/CSIDriver': csiDriverStrategy,
  'storage.k8s.io/CSINode': csiNodeStrategy,
  'storage.k8s.io/CSIStorageCapacity': storageCapacityStrategy,
  'storage.k8s.io/VolumeAttachment': volumeAttachmentStrategy,
  'storage.k8s.io/StorageClass': storageClassStrategy,
  'storage.k8s.io/VolumeAttributesClass': volumeAttributesClassStrategy,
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
