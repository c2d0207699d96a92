/** What every Kubernetes object has, and how a kind is addressed on the wire. */

export interface OwnerReference {
  apiVersion: string
  kind: string
  name: string
  uid: string
  controller?: boolean
  blockOwnerDeletion?: boolean
}

export interface ObjectMeta {
  name?: string
  generateName?: string
  namespace?: string
  uid?: string
  resourceVersion?: string
  generation?: number
  creationTimestamp?: string
  deletionTimestamp?: string
  deletionGracePeriodSeconds?: number
  labels?: Record<string, string>
  annotations?: Record<string, string>
  finalizers?: string[]
  ownerReferences?: OwnerReference[]
  managedFields?: unknown[]
}

/** An object that may not be stored yet, such as a manifest. */
export interface DraftObject {
  apiVersion?: string
  kind?: string
  metadata: ObjectMeta
}

export interface StoredMeta extends ObjectMeta {
  name: string
  uid: string
}

/** An object as an API server returns it. */
export interface KubeObject extends DraftObject {
  metadata: StoredMeta
}

/** A `T` to be created: the server assigns its UID, and may generate its name. */
export type Draft<T extends KubeObject> = { [K in keyof T]: K extends 'metadata' ? ObjectMeta : T[K] } & DraftObject

/** The address of a kind. `T` ties the address to the TypeScript type of its objects. */
export interface ResourceType<T extends KubeObject = KubeObject, Kind extends string = string> {
  /** API group; empty for the core group. */
  readonly group: string
  readonly version: string
  readonly plural: string
  readonly kind: Kind
  readonly namespaced: boolean
  /** Never set: carries the type only. */
  readonly object?: T
}

/** Returns a function that declares the kinds of one API group. */
export const kindsOf =
  (group: string, version = 'v1') =>
  <T extends KubeObject, Kind extends string = string>(
    kind: Kind,
    plural: string,
    namespaced = true,
  ): ResourceType<T, Kind> => ({ group, version, plural, kind, namespaced })

/** `v1` or `group/version`, as it stands in an object's `apiVersion`. */
export function apiVersionOf(type: ResourceType): string {
  return type.group === '' ? type.version : `${type.group}/${type.version}`
}

export const ownerReference = (type: ResourceType, { name, uid }: { name: string; uid: string }): OwnerReference => ({
  apiVersion: apiVersionOf(type),
  kind: type.kind,
  name,
  uid,
})

/** Whether the object's deletion has been requested. */
export const isDeleting = ({ metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  metadata.deletionTimestamp !== undefined

export const controllerOf = ({ metadata }: Pick<KubeObject, 'metadata'>): OwnerReference | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller === true)

/** Whether no operator has written the object's status. Its CRD may have given it a default one. */
export const isUnobserved = ({ status }: { readonly status?: { readonly observedGeneration?: number } }): boolean =>
  status === undefined || status.observedGeneration === 0
