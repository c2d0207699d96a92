/** Defines the fields that every Kubernetes object has, and the type that identifies a kind in API requests. */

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

/**
 * An object of type `T` that is about to be created. It needs no UID or name, because the server assigns the UID and
 * may generate the name.
 */
export type Draft<T extends KubeObject> = { [K in keyof T]: K extends 'metadata' ? ObjectMeta : T[K] } & DraftObject

/** Identifies a kind in API requests. `T` is the TypeScript type of the kind's objects, so that a client can infer what it returns. */
export interface ResourceType<T extends KubeObject = KubeObject, Kind extends string = string> {
  /** The API group, which is empty for the core group. */
  readonly group: string
  readonly version: string
  readonly plural: string
  readonly kind: Kind
  readonly namespaced: boolean
  /** This field is never set. It exists only so that TypeScript can infer `T`. */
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

/** Returns the `apiVersion` of a kind's objects, such as `v1` or `apps/v1`. */
export function apiVersionOf(type: ResourceType): string {
  return type.group === '' ? type.version : `${type.group}/${type.version}`
}

export const ownerReference = (type: ResourceType, { name, uid }: { name: string; uid: string }): OwnerReference => ({
  apiVersion: apiVersionOf(type),
  kind: type.kind,
  name,
  uid,
})

/** Reports whether the object's deletion has been requested. */
export const isDeleting = ({ metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  metadata.deletionTimestamp !== undefined

export const controllerOf = ({ metadata }: Pick<KubeObject, 'metadata'>): OwnerReference | undefined =>
  metadata.ownerReferences?.find(({ controller }) => controller === true)

/**
 * Reports whether the object has no status, or a status with `observedGeneration: 0`. Some of Kobe's CRDs use that
 * value as a default, which stays until an operator writes the status.
 */
export const isUnobserved = ({ status }: { readonly status?: { readonly observedGeneration?: number } }): boolean =>
  status === undefined || status.observedGeneration === 0
