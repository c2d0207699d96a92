/** Lists the ways in which built-in kinds differ from each other in the generic handlers `[k8s registry strategies]`. */
import { memoize } from '../../../base/memoize.ts'
import { isNewEvent } from './event-versions.ts'
import type { ResourceDefinition } from './resource-definition.ts'

/**
 * Returns the name under which all versions of a resource are stored: `plural.group`, or just `plural` for the core
 * group and for Events. It is cached, because a write uses it as a key many times, and each newly concatenated string
 * must be hashed.
 */
export const storageName = memoize((definition: Pick<ResourceDefinition, 'group' | 'plural' | 'origin'>): string =>
  definition.group === '' || isNewEvent(definition) ? definition.plural : `${definition.plural}.${definition.group}`,
)

/** The built-in resources whose objects have a `metadata.generation`. Custom resources always have one. */
const WITH_GENERATION: ReadonlySet<string> = new Set([
  'pods',
  'podtemplates',
  'replicationcontrollers',
  'deployments.apps',
  'daemonsets.apps',
  'statefulsets.apps',
  'replicasets.apps',
  'jobs.batch',
  'cronjobs.batch',
  'poddisruptionbudgets.policy',
  'ingresses.networking.k8s.io',
  'ingressclasses.networking.k8s.io',
  'networkpolicies.networking.k8s.io',
  'customresourcedefinitions.apiextensions.k8s.io',
  'flowschemas.flowcontrol.apiserver.k8s.io',
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io',
  'priorityclasses.scheduling.k8s.io',
  'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingadmissionpolicies.admissionregistration.k8s.io',
  'validatingadmissionpolicybindings.admissionregistration.k8s.io',
  'mutatingadmissionpolicies.admissionregistration.k8s.io',
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
  'endpointslices.discovery.k8s.io',
  'deviceclasses.resource.k8s.io',
  'resourceslices.resource.k8s.io',
])

export function countsGenerations(definition: ResourceDefinition): boolean {
  return definition.origin === 'custom' || WITH_GENERATION.has(storageName(definition))
}

/** The resources for which a PUT to an object that does not exist creates it. */
const CREATED_BY_UPDATE: ReadonlySet<string> = new Set([
  'events',
  'leases.coordination.k8s.io',
  'services',
  'endpoints',
  'limitranges',
  'runtimeclasses.node.k8s.io',
  'roles.rbac.authorization.k8s.io',
  'rolebindings.rbac.authorization.k8s.io',
  'clusterroles.rbac.authorization.k8s.io',
  'clusterrolebindings.rbac.authorization.k8s.io',
])

export function isCreatedByUpdate(definition: ResourceDefinition): boolean {
  return CREATED_BY_UPDATE.has(storageName(definition))
}

/** The built-in resources for which a PUT must include the resourceVersion that it replaces. */
const FENCED_UPDATE: ReadonlySet<string> = new Set([
  'customresourcedefinitions.apiextensions.k8s.io',
  'apiservices.apiregistration.k8s.io',
  'leases.coordination.k8s.io',
  'poddisruptionbudgets.policy',
  'runtimeclasses.node.k8s.io',
  'csidrivers.storage.k8s.io',
  'csinodes.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
  'mutatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingwebhookconfigurations.admissionregistration.k8s.io',
  'validatingadmissionpolicies.admissionregistration.k8s.io',
  'validatingadmissionpolicybindings.admissionregistration.k8s.io',
  'mutatingadmissionpolicies.admissionregistration.k8s.io',
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
])

export function needsRevisionOnUpdate(definition: ResourceDefinition): boolean {
  return definition.origin === 'custom' || FENCED_UPDATE.has(storageName(definition))
}

/** These kinds orphan their dependents when no propagation policy is given, as their first API versions did. */
const ORPHANS_BY_DEFAULT: ReadonlySet<string> = new Set(['replicationcontrollers', 'jobs.batch'])

export function orphansByDefault(definition: ResourceDefinition): boolean {
  return ORPHANS_BY_DEFAULT.has(storageName(definition))
}

/** Deleting these kinds returns the object instead of a Status. */
const ANSWERED_WHEN_DELETED: ReadonlySet<string> = new Set([
  'pods',
  'podtemplates',
  'persistentvolumes',
  'persistentvolumeclaims',
  'resourcequotas',
  'serviceaccounts',
  'services',
  'storageclasses.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
  'csinodes.storage.k8s.io',
  'csidrivers.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
])

export function isAnsweredWhenDeleted(definition: ResourceDefinition): boolean {
  return ANSWERED_WHEN_DELETED.has(storageName(definition))
}

/**
 * Returns true if a create keeps the status that the client sent, although the kind has a status subresource. That is
 * so only for Nodes, because a kubelet registers its Node with a status.
 */
export function keepsStatusOnCreate(definition: ResourceDefinition): boolean {
  return storageName(definition) === 'nodes'
}

/** The status subresource of these kinds ignores metadata. That of other built-in kinds accepts most changes to it. */
const STATUS_ALONE: ReadonlySet<string> = new Set([
  'apiservices.apiregistration.k8s.io',
  'servicecidrs.networking.k8s.io',
  'resourceclaims.resource.k8s.io',
  'volumeattachments.storage.k8s.io',
  'flowschemas.flowcontrol.apiserver.k8s.io',
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io',
  'validatingadmissionpolicies.admissionregistration.k8s.io',
])

export function statusWriteKeepsMetadata(definition: ResourceDefinition): boolean {
  return definition.origin === 'custom' || STATUS_ALONE.has(storageName(definition))
}

/**
 * Returns true if a write must start again when another object of its kind changes. That is so for Services, which must
 * not share a cluster IP or a node port.
 */
export function dependsOnSiblings(definition: ResourceDefinition): boolean {
  return storageName(definition) === 'services'
}

const ETCD_PREFIXES: Readonly<Record<string, string>> = {
  replicationcontrollers: 'controllers',
  endpoints: 'services/endpoints',
  nodes: 'minions',
  services: 'services/specs',
  ingresses: 'ingress',
  apiservices: 'apiregistration.k8s.io/apiservices',
  customresourcedefinitions: 'apiextensions.k8s.io/customresourcedefinitions',
}

/** Returns the etcd key prefix under which kube-apiserver stores the kind. Some of its error messages include the key. */
export function etcdPrefix({ origin, group, plural }: ResourceDefinition): string {
  return `/registry/${origin === 'custom' ? `${group}/${plural}` : (ETCD_PREFIXES[plural] ?? plural)}`
}

export type NameRule = 'subdomain' | 'label' | 'path' | 'address'

export function nameRuleOf(definition: ResourceDefinition): NameRule {
  if (definition.kind === 'IPAddress' && definition.origin === 'builtin') return 'address'
  if (definition.group === 'rbac.authorization.k8s.io' || definition.group === 'policy') return 'path'
  const name = storageName(definition)
  // APIService names need the lenient rule, because that of the core group is `v1.`, which is not a DNS subdomain.
  if (name === 'apiservices.apiregistration.k8s.io') return 'path'
  return name === 'namespaces' || name === 'services' ? 'label' : 'subdomain'
}
