/** Builds the specs of the Backups and Restores that Velero runs in a member. The functions are pure. */
import { parseDuration } from '../../../api/duration.ts'
import { SYNCED_LABEL } from '../../../core/sync/names.ts'
import type { SnapshotRef } from '../../backend.ts'

/**
 * The namespace that Velero uses inside a member. A separate namespace would have to be deleted afterwards, and that
 * deletion waits for every aggregated API.
 */
export const GUEST_NAMESPACE = 'kube-system'
/** The name of most objects that Kobe creates for Velero inside a member. */
export const HELPER = 'kobe-velero'
/** The label of everything that only a backup or restore needs. Velero puts it on its CRDs, and Kobe on its helper objects. */
export const HELPER_LABELS = { component: 'velero' }

/**
 * The resources that a backup leaves out. They describe one cluster's machines, identity or momentary state, or
 * controllers create them again.
 */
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

/** A backup leaves out objects with any of these labels, because the API server, k3s or the vkobe syncer creates them in every member. */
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
 * The value of Velero's `--restore-resource-priorities`. Resources after the dash are restored last: APIServices,
 * webhooks and admission policies could refuse other objects while their pods do not run yet. Velero recognizes them
 * only by their full names.
 * IMPORTANT: add nothing before the dash. Velero 1.18 may then silently skip the entries after it, because both lists
 * share their memory.
 */
export const RESTORE_ORDER = [
  '-',
  ...inGroup('apiregistration', 'apiservices'),
  ...inGroup('admissionregistration', 'validatingadmissionpolicybindings mutatingadmissionpolicybindings'),
  ...inGroup('admissionregistration', 'mutatingwebhookconfigurations validatingwebhookconfigurations'),
].join(',')

export interface Flavour {
  /**
   * Whether the member has a syncer, as vkobe members do. The syncer creates the member's PersistentVolumes, and
   * refuses a claim that names a volume.
   */
  readonly hasSyncer: boolean
}

export const backupName = ({ name, settings }: SnapshotRef): string => `${settings.goldenPrefix}-${name}`

/**
 * Returns the resources that a backup leaves out. Without a syncer, PersistentVolumes stay in the backup, because
 * Velero gives a restored claim a new volume only if it finds the old one there.
 */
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
  // The selector is repeated for the restore, because Velero backs up the roles of each ServiceAccount regardless of their labels.
  labelSelector: CONTENT,
  // Existing objects are updated, because an addon may have changed an object that every cluster has.
  existingResourcePolicy: 'update',
  ...(hasSyncer && { resourceModifier: { kind: 'configmap', name: HELPER } }),
})

const UNBOUND = {
  metadata: { annotations: { 'pv.kubernetes.io/bind-completed': null, 'pv.kubernetes.io/bound-by-controller': null } },
  spec: { volumeName: null },
}

/**
 * The Velero resource modifier that unbinds restored claims from their old volumes. It is the content of the ConfigMap
 * that a Restore's `resourceModifier` names.
 */
export const UNBIND_CLAIMS = JSON.stringify({
  version: 'v1',
  resourceModifierRules: [
    { conditions: { groupResource: 'persistentvolumeclaims' }, mergePatches: [{ patchData: JSON.stringify(UNBOUND) }] },
  ],
})
