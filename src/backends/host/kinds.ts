/** The kinds that make up a member on its host cluster. */
import { CONFIG_MAPS, PODS, SECRETS, SERVICES } from '../../api/core-resources.ts'
import type { KubeObject, ResourceType } from '../../api/resource.ts'

export interface StatefulSet extends KubeObject {
  readonly spec: { readonly replicas: number }
}

export interface VolumeClaim extends KubeObject {
  readonly spec: { readonly storageClassName?: string; readonly volumeName?: string }
  readonly status?: { readonly phase?: string }
}

export interface Volume extends KubeObject {
  readonly spec: { readonly persistentVolumeReclaimPolicy?: string }
  readonly status?: { readonly message?: string }
}

export interface DisruptionBudget extends KubeObject {
  readonly spec: { readonly minAvailable?: number }
}

const v1 = <T extends KubeObject>(group: string, kind: string, plural: string): ResourceType<T> => ({
  group,
  version: 'v1',
  kind,
  plural,
  namespaced: true,
})

export const STATEFUL_SETS = v1<StatefulSet>('apps', 'StatefulSet', 'statefulsets')
export const VOLUME_CLAIMS = v1<VolumeClaim>('', 'PersistentVolumeClaim', 'persistentvolumeclaims')
export const VOLUMES = { ...v1<Volume>('', 'PersistentVolume', 'persistentvolumes'), namespaced: false }
export const DISRUPTION_BUDGETS = v1<DisruptionBudget>('policy', 'PodDisruptionBudget', 'poddisruptionbudgets')
const NETWORK_POLICIES = v1('networking.k8s.io', 'NetworkPolicy', 'networkpolicies')

export const MEMBER_KINDS: readonly ResourceType[] = [
  STATEFUL_SETS,
  PODS,
  SERVICES,
  VOLUME_CLAIMS,
  DISRUPTION_BUDGETS,
  NETWORK_POLICIES,
  SECRETS,
  CONFIG_MAPS,
]

export function typeOf({ kind }: { readonly kind?: string }): ResourceType {
  const type = MEMBER_KINDS.find((known) => known.kind === kind)
  if (type === undefined) throw new TypeError(`${kind} is missing from MEMBER_KINDS`)
  return type
}
