/** What Velero is asked to do in a guest. Pure. */
import { parseDuration } from '../../../api/duration.ts'
import { SYNCED_LABEL } from '../../../core/sync/names.ts'
import type { SnapshotRef } from '../../backend.ts'

/** Velero's namespace in a guest. One of its own would have to be deleted again, which waits for every aggregated API. */
export const GUEST_NAMESPACE = 'kube-system'
/** The name of Kobe's objects for Velero in a guest. */
export const HELPER = 'kobe-velero'
/** Velero gives its CRDs this label, and Kobe everything else that only the backup or restore needs. */
export const HELPER_LABELS = { component: 'velero' }

/** What describes one cluster's machines, identity or moment, and what controllers create again. */
const EXCLUDED_RESOURCES = [
  '*.velero.io',
  '*.k3s.cattle.io',
  '*.flowcontrol.apiserver.k8s.io',
  '*.coordination.k8s.io',
  'secrets',
  'nodes',
  'events',
  'events.events.k8s.io',
  'pods',
  'replicasets.apps',
  'controllerrevisions.apps',
  'endpoints',
  'endpointslices.discovery.k8s.io',
  'ipaddresses.networking.k8s.io',
  'servicecidrs.networking.k8s.io',
  'certificatesigningrequests.certificates.k8s.io',
  'clustertrustbundles.certificates.k8s.io',
  'csinodes.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
  'resourceslices.resource.k8s.io',
]

/** Labels of what the API server, k3s and the syncer create in every member. */
export const EXCLUDED_LABELS = [
  'kubernetes.io/bootstrapping',
  'kube-aggregator.kubernetes.io/automanaged',
  'objectset.rio.cattle.io/hash',
  SYNCED_LABEL,
]

const CONTENT = {
  matchExpressions: [
    { key: 'component', operator: 'NotIn', values: [HELPER_LABELS.component] },
    ...EXCLUDED_LABELS.map((key) => ({ key, operator: 'DoesNotExist' })),
  ],
}

const inGroup = (group: string, resources: string): string[] =>
  resources.split(' ').map((resource) => `${resource}.${group}.k8s.io`)

/**
 * Whatever can refuse other objects is restored last, because its pods do not run yet. Velero knows these only by their full names.
 * IMPORTANT: with entries before the dash, Velero 1.18 may silently skip those after it, because both lists share their memory.
 */
export const RESTORE_ORDER = [
  '-',
  ...inGroup('apiregistration', 'apiservices'),
  ...inGroup('admissionregistration', 'validatingadmissionpolicybindings mutatingadmissionpolicybindings'),
  ...inGroup('admissionregistration', 'mutatingwebhookconfigurations validatingwebhookconfigurations'),
].join(',')

export interface Flavour {
  /** A syncer makes the member's PersistentVolumes, and refuses a claim that names one. */
  readonly hasSyncer: boolean
}

export const backupName = ({ name, settings }: SnapshotRef): string => `${settings.goldenPrefix}-${name}`

/** Velero gives a claim a new volume only if it finds the old one in the backup. */
export const excludedResources = ({ hasSyncer }: Flavour): readonly string[] =>
  hasSyncer ? [...EXCLUDED_RESOURCES, 'persistentvolumes'] : EXCLUDED_RESOURCES

export const backupSpec = ({ settings }: SnapshotRef, flavour: Flavour): object => ({
  storageLocation: HELPER,
  ttl: `${Math.ceil((parseDuration(settings.ttl) ?? 0) / 1000)}s`,
  snapshotVolumes: false,
  includeClusterResources: true,
  excludedResources: excludedResources(flavour),
  labelSelector: CONTENT,
})

export const restoreSpec = (snapshot: SnapshotRef, { hasSyncer }: Flavour): object => ({
  backupName: backupName(snapshot),
  includeClusterResources: true,
  // A backup has the roles of each ServiceAccount, whatever their labels.
  labelSelector: CONTENT,
  // An addon may have changed an object that every cluster has.
  existingResourcePolicy: 'update',
  ...(hasSyncer && { resourceModifier: { kind: 'configmap', name: HELPER } }),
})

const UNBOUND = {
  metadata: { annotations: { 'pv.kubernetes.io/bind-completed': null, 'pv.kubernetes.io/bound-by-controller': null } },
  spec: { volumeName: null },
}

/** The content of the ConfigMap that `resourceModifier` names. */
export const UNBIND_CLAIMS = JSON.stringify({
  version: 'v1',
  resourceModifierRules: [
    { conditions: { groupResource: 'persistentvolumeclaims' }, mergePatches: [{ patchData: JSON.stringify(UNBOUND) }] },
  ],
})
