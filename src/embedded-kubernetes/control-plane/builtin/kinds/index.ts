/** Maps each built-in group and kind to its strategy: the defaults and validation that its schema does not express. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { at, ensureFields, isFields, setDefault } from '../fields.ts'
import { NO_CLASSES } from '../priority-classes.ts'
import { NOTHING_TAKEN } from '../service-addresses.ts'
import { type Field, IMMUTABLE, immutable } from '../validation/field.ts'
import { validateLabels, validateSelector, validateTemplateLabels } from '../validation/labels.ts'
import { containerResource, validateAmounts } from '../validation/resources.ts'
import { validateConditions, validateCounters, validateReplicaCounts } from '../validation/status.ts'
import {
  cidr,
  dnsLabel,
  pathSegment,
  prefixedPath,
  subdomain,
  validateIntOrPercent,
  validateOnePerFamily,
} from '../validation/syntax.ts'
import { validateLongRunning, validateSelectedPods } from '../validation/workload.ts'
import {
  mutatingBindingStrategy,
  mutatingPolicyStrategy,
  validatingBindingStrategy,
  validatingPolicyStrategy,
} from './admission-policy.ts'
import { apiServiceStrategy } from './api-service.ts'
import { signingRequestStrategy } from './certificate-signing-request.ts'
import { configMapStrategy } from './config-map.ts'
import { cronJobStrategy } from './cron-job.ts'
import { csiDriverStrategy } from './csi-driver.ts'
import { csiNodeStrategy } from './csi-node.ts'
import { daemonSetStrategy } from './daemon-set.ts'
import { deploymentStrategy } from './deployment.ts'
import { endpointSliceStrategy } from './endpoint-slice.ts'
import { endpointsStrategy } from './endpoints.ts'
import { eventStrategy, newEventStrategy } from './event.ts'
import { flowSchemaStrategy } from './flow-schema.ts'
import { autoscalerStrategy } from './horizontal-pod-autoscaler.ts'
import { ingressStrategy } from './ingress.ts'
import { ingressClassStrategy } from './ingress-class.ts'
import { jobStrategy } from './job/strategy.ts'
import { limitRangeStrategy } from './limit-range.ts'
import { namespaceStrategy } from './namespace.ts'
import { networkPolicyStrategy } from './network-policy.ts'
import { nodeStrategy } from './node.ts'
import { persistentVolumeStrategy } from './persistent-volume.ts'
import { persistentVolumeClaimStrategy } from './persistent-volume-claim.ts'
import { defaultPodTemplate } from './pod/defaults.ts'
import { validateToleration } from './pod/scheduling.ts'
import { createPodStrategy } from './pod/strategy.ts'
import { podTemplateStrategy } from './pod-template.ts'
import { priorityClassStrategy } from './priority-class.ts'
import { priorityLevelStrategy } from './priority-level-configuration.ts'
import { resourceClaimStrategy, resourceClaimTemplateStrategy } from './resource-claim.ts'
import { resourceQuotaStrategy } from './resource-quota.ts'
import { resourceSliceStrategy } from './resource-slice.ts'
import { clusterRoleStrategy, roleStrategy } from './role.ts'
import { clusterRoleBindingStrategy, roleBindingStrategy } from './role-binding.ts'
import { secretStrategy } from './secret.ts'
import { createServiceStrategy } from './service/strategy.ts'
import { statefulSetStrategy } from './stateful-set.ts'
import { storageClassStrategy, validateParameters } from './storage-class.ts'
import { mutatingWebhookStrategy, validatingWebhookStrategy } from './webhook-configuration.ts'

/** Defaults and validates ReplicationControllers [k8s core/v1]. */
const replicationControllerStrategy: Strategy = {
  validateStatus: (object) => validateReplicaCounts(object, ['fullyLabeledReplicas']),
  defaults(controller) {
    const spec = ensureFields(controller, 'spec')
    const labels = at(spec, 'template.metadata.labels')
    setDefault(spec, 'replicas', 1)
    if (isFields(labels)) {
      setDefault(spec, 'selector', { ...labels })
      controller.metadata.labels ??= { ...(labels as Record<string, string>) }
    }
    if (isFields(spec['template'])) defaultPodTemplate(spec)
  },
  validate(controller) {
    const spec = controller.get('spec')
    const selector = controller.get('spec.selector')
    spec.notNegative('replicas', 'minReadySeconds')
    if (selector.keys().length === 0) selector.missing()
    if (!spec.get('template').required()) return
    validateLongRunning(spec.get('template'), 'ReplicationController')
    validateTemplateLabels(spec, { matchLabels: selector.value })
  },
}

/** Validates PodDisruptionBudgets [k8s policy/v1]. */
const podDisruptionBudgetStrategy: Strategy = {
  validateStatus(budget) {
    validateConditions(budget)
    validateCounters(budget, 'observedGeneration')
  },
  validate(budget) {
    const spec = budget.get('spec')
    const bounds = spec.present('minAvailable', 'maxUnavailable')
    if (bounds.length > 1) refuseBothBounds(spec)
    for (const bound of bounds) validateIntOrPercent(bound)
    validateSelector(spec.get('selector'))
    spec.get('unhealthyPodEvictionPolicy').oneOf('AlwaysAllow', 'IfHealthyBudget')
  },
}

function refuseBothBounds(spec: Field): void {
  spec
    .asStruct('MinAvailable', 'Selector', 'MaxUnavailable', 'UnhealthyPodEvictionPolicy')
    .invalid('minAvailable and maxUnavailable cannot be both set')
}

/** Validates VolumeAttributesClasses [k8s storage/v1]. */
const volumeAttributesClassStrategy: Strategy = {
  validate(attributes) {
    attributes.onWrite.get('parameters').required('must contain at least one key/value pair')?.ifSet(validateParameters)
  },
  validateUpdate(next, old) {
    for (const name of ['driverName', 'parameters'])
      if (next.differs(old, name)) next.get(name).refuse(`updates to ${name} are forbidden.`)
  },
}

/** Validates VolumeAttachments [k8s storage/v1]. */
const volumeAttachmentStrategy: Strategy = {
  validate(attachment) {
    const source = attachment.get('spec.source')
    if (source.keys().length !== 1)
      source.missing('must specify exactly one of inlineVolumeSpec and persistentVolumeName')
  },
  validateUpdate: immutable('spec'),
  validateStatus(attachment) {
    for (const error of attachment.present('status.attachError', 'status.detachError'))
      error.get('errorCode').atLeast(0)
  },
}

/** Validates ServiceCIDRs [k8s networking/v1]. */
const serviceCidrStrategy: Strategy = {
  validate(range) {
    range.get('spec.cidrs').required('at least one CIDR required')
    for (const item of range.items('spec.cidrs')) item.is(cidr)
    const what = 'IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64'
    validateOnePerFamily(range.onWrite.get('spec.cidrs'), range.texts('spec.cidrs'), what)
  },
  // Existing CIDRs are immutable, but an update may append a CIDR of the other IP family.
  validateUpdate(range, old) {
    const after = range.items('spec.cidrs')
    const before = old.items('spec.cidrs')
    if (after.length < before.length) range.keeps(old, 'spec.cidrs')
    for (const [index, { text }] of before.entries()) if (after[index]?.text !== text) after[index]?.invalid(IMMUTABLE)
  },
}

/** Validates RuntimeClasses [k8s node/v1]. */
const runtimeClassStrategy: Strategy = {
  validate(runtime) {
    runtime.get('handler').is(dnsLabel)
    const overhead = runtime.onWrite.get('overhead')
    const scheduling = runtime.onWrite.get('scheduling')
    validateAmounts(overhead.get('limits').with(overhead.get('podFixed').value), containerResource)
    validateLabels(scheduling.get('nodeSelector'))
    scheduling.items('tolerations').forEach(validateToleration)
  },
  validateUpdate: immutable('handler'),
}

/** Defaults and validates ReplicaSets [k8s apps/v1]. */
const replicaSetStrategy: Strategy = {
  validateStatus: (object) => validateReplicaCounts(object, ['fullyLabeledReplicas']),
  defaults(replicaSet) {
    setDefault(ensureFields(replicaSet, 'spec'), 'replicas', 1)
    defaultPodTemplate(ensureFields(replicaSet, 'spec'))
  },
  validate(replicaSet) {
    replicaSet.notNegative('spec.replicas', 'spec.minReadySeconds')
    validateSelectedPods(replicaSet.get('spec'), 'ReplicaSet')
  },
  validateUpdate: immutable('spec.selector'),
}

/** Validates Leases [k8s coordination/v1]. */
const leaseStrategy: Strategy = {
  validate(lease) {
    lease.get('spec.leaseDurationSeconds').atLeast(1, 'must be greater than 0')
    lease.notNegative('spec.leaseTransitions')
  },
}

/** Validates IPAddresses [k8s networking/v1]. */
const ipAddressStrategy: Strategy = {
  validate(address) {
    for (const part of address.get('spec.parentRef').present('resource', 'name', 'namespace'))
      part.onWrite.is(pathSegment)
  },
  validateUpdate: immutable('spec.parentRef'),
}

/** Validates DeviceClasses [k8s resource/v1]. */
const deviceClassStrategy: Strategy = {
  validate(deviceClass) {
    for (const config of deviceClass.items('spec.config')) config.get('opaque').required()
    deviceClass.get('spec.extendedResourceName').is(prefixedPath)
  },
}

/** Validates CSIStorageCapacities [k8s storage/v1]. */
const storageCapacityStrategy: Strategy = {
  validate(capacity) {
    capacity.onWrite.get('storageClassName').is(subdomain)
    capacity.onWrite.get('capacity').notNegativeAmount()
  },
  validateUpdate: immutable('nodeTopology', 'storageClassName'),
}

/** Validates ControllerRevisions [k8s apps/v1]. */
const revisionStrategy: Strategy = {
  validate: (revision) => revision.notNegative('revision'),
  validateCreate: (revision) => revision.get('data').required('data is mandatory'),
  validateUpdate: immutable('data'),
}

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
