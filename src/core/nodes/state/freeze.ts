/**
 * Reads and renders freezes, which stop operations from taking further nodes down. A freeze is a ConfigMap labelled
 * `kobe.kunobi.ninja/trigger: freeze`. It is stored beside the ManagedCluster, so a remote cluster can be frozen while
 * its own API is down.
 */
import type { ConfigMap } from '../../../api/builtin/core.ts'
import { type Draft, ownerReference } from '../../../api/resource.ts'
import { Label, OPERATOR_NAME } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster, ManagedClusterStatus } from '../../../api/v1alpha1/managed-cluster.ts'
import { MANAGED_CLUSTERS } from '../../../api/v1alpha1/resources.ts'
import { fnv1a64 } from '../../../base/fnv.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import type { Freeze } from '../model.ts'

const MAX_REASON = 1024

export const triggerKind = ({ metadata }: ConfigMap): string | undefined => metadata.labels?.[Label.trigger]

export const triggerCluster = ({ data }: ConfigMap): string | undefined => data?.['clusterName']?.trim() || undefined

export const isTriggerFor = ({ metadata }: ManagedCluster, trigger: ConfigMap): boolean =>
  trigger.metadata.namespace === metadata.namespace && triggerCluster(trigger) === metadata.name

/**
 * Returns the ConfigMaps that freeze this cluster. Of their data, only `clusterName` is checked, so that a typo in
 * another key cannot disable an emergency stop.
 */
export const freezeObjects = (cluster: ManagedCluster, triggers: readonly ConfigMap[]): ConfigMap[] =>
  triggers
    .filter((trigger) => triggerKind(trigger) === 'freeze' && isTriggerFor(cluster, trigger))
    .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1))

/** Removes control characters, because other users' terminals print the text. */
const oneLine = (text: string | undefined): string | undefined =>
  text
    ?.replace(/\p{Cc}+/gu, ' ')
    .trim()
    .slice(0, MAX_REASON) || undefined

type FreezeStatus = NonNullable<ManagedClusterStatus['freezes']>[number]

export const freezesFor = (cluster: ManagedCluster, triggers: readonly ConfigMap[]): FreezeStatus[] =>
  freezeObjects(cluster, triggers).map(({ metadata: { name, creationTimestamp }, data }) =>
    omitUndefined<FreezeStatus>({
      name,
      reason: oneLine(data?.['reason']) ?? `ConfigMap ${name} exists`,
      requestedBy: oneLine(data?.['requestedBy']),
      since: creationTimestamp,
    }),
  )

const isRequestedBy = ({ data }: ConfigMap, identity: string): boolean => data?.['requestedBy'] === identity

/** Returns the freezes that an unfreeze request lifts by default: the caller's own, and the one that Kobe set after a failure. */
export const ownFreezes = (cluster: ManagedCluster, triggers: readonly ConfigMap[], identity: string): ConfigMap[] =>
  freezeObjects(cluster, triggers).filter(
    (object) => isRequestedBy(object, identity) || object.metadata.name === freezeName(cluster, 'autofreeze'),
  )

/**
 * Returns the name of the ConfigMap for this requester's freeze. Each requester gets a separate one, so that one who is
 * done does not lift another's freeze.
 */
export const requestedFreezeName = (
  cluster: ManagedCluster,
  triggers: readonly ConfigMap[],
  identity: string,
): string => {
  const plain = freezeName(cluster, 'freeze')
  const personal = `${plain}.${fnv1a64(identity).slice(0, 10)}`
  const named = (name: string) => triggers.find(({ metadata }) => metadata.name === name)
  const first = named(plain)
  return named(personal) !== undefined || (first !== undefined && !isRequestedBy(first, identity)) ? personal : plain
}

export interface FreezeRequest extends Freeze {
  readonly requestedBy?: string | undefined
}

/**
 * Returns the name of a freeze ConfigMap. Freezes by users and by Kobe have different names, so that neither overwrites
 * the other's reason.
 */
export function freezeName({ metadata: { name, uid } }: ManagedCluster, origin: 'freeze' | 'autofreeze'): string {
  return `kobe-${origin}-${name.length > 200 ? uid : name}`
}

export function renderFreeze(
  { metadata }: ManagedCluster,
  { name, reason, requestedBy }: FreezeRequest,
): Draft<ConfigMap> {
  return {
    metadata: {
      name,
      namespace: metadata.namespace ?? '',
      labels: { [Label.trigger]: 'freeze', [Label.managedBy]: OPERATOR_NAME },
      ownerReferences: [ownerReference(MANAGED_CLUSTERS, metadata)],
    },
    data: omitUndefined({ clusterName: metadata.name, reason: reason.slice(0, MAX_REASON), requestedBy }),
  }
}

/** Returns the joined reasons of `policy.freeze` and of the freeze ConfigMaps, or undefined if the cluster is not frozen. */
export const freezeReason = ({ spec }: ManagedCluster, freezes: readonly Freeze[]): string | undefined =>
  [spec.policy.freeze, ...freezes].flatMap((freeze) => freeze?.reason ?? []).join('; ') || undefined

/** Returns `Rotate` while a rollout is running on the cluster and nothing freezes it, and `Freeze` otherwise. */
export function rotationState(
  cluster: ManagedCluster,
  { operation, freezes = [] }: Pick<ManagedClusterStatus, 'operation' | 'freezes'>,
): 'Freeze' | 'Rotate' {
  return operation?.type === 'Rollout' && freezeReason(cluster, freezes) === undefined ? 'Rotate' : 'Freeze'
}
