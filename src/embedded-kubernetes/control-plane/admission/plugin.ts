/** Defines the interface of an admission plugin, and the request that a plugin receives. */
import type { UserInfo } from '../auth/user.ts'
import type { Rbac } from '../rbac/rbac.ts'
import type { Core } from '../registry/core.ts'
import type { ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import type { JsonObject } from '../schema/json.ts'

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'

export interface GroupVersionKind {
  readonly group: string
  readonly version: string
  readonly kind: string
}

/** What a request does to one object. */
export interface Change {
  readonly operation: Operation
  /** The resource in the URL. For a subresource such as `pods/status`, this is the parent resource. */
  readonly definition: ResourceDefinition
  /** The subresource in the URL, such as `status`. It is empty for a request on the object itself. */
  readonly subresource: string
  /** The object's namespace. It is empty for a cluster-scoped object, except that a Namespace has its own name here `[k8s]`. */
  readonly namespace: string
  /** The object's name. It is empty during the mutating phase if the object uses `generateName`. */
  readonly name: string
  /**
   * The new object, or undefined for DELETE. For some subresources it is of another kind, such as Scale, Eviction or
   * PodExecOptions, and `metadata` may be missing. Never modify it.
   */
  readonly object: StoredObject | undefined
  /** The object as it is stored before an UPDATE or DELETE, and undefined for other operations. Never modify it. */
  readonly oldObject: StoredObject | undefined
}

/** The client of a request: its user, the options that it sent, and a way to send it warnings. */
export interface Sender {
  readonly user: UserInfo
  /** The kind of the request's object, if that differs from the resource's own kind, as with a Scale. */
  readonly kind?: GroupVersionKind
  options(operation: Operation): JsonObject | undefined
  warn(text: string): void
}

export interface AdmissionRequest extends Change {
  /** The kind of `object` and `oldObject`. */
  readonly kind: GroupVersionKind
  readonly user: UserInfo
  readonly dryRun: boolean
  /** The request's CreateOptions, UpdateOptions or DeleteOptions. A CONNECT request has none. */
  readonly options: JsonObject | undefined
  /** Sends a `Warning` header, even if the request fails. The same text is sent only once. */
  warn(text: string): void
  /** Adds an annotation to the request's audit event, unless the event already has the key or would become too long. */
  annotate(key: string, value: string): void
}

export interface Mutation extends AdmissionRequest {
  /**
   * Makes `object` the request's `object`. An object of the resource's own kind is decoded and defaulted first.
   * @returns whether that changed anything
   * @throws ApiError 400 if it is not an object or cannot be decoded
   */
  replace(object: unknown): boolean
  /**
   * Runs `call` in the first round. If the object changed, all plugins run a second time; `call` then runs again only if its
   * `reinvocationPolicy` is IfNeeded and the object has changed since its first run. `id` must be unique among all plugins.
   */
  invoke(id: string, reinvocationPolicy: string | undefined, call: () => void | Promise<void>): Promise<void>
}

export interface AdmissionHost {
  readonly core: Core
  /** The RBAC authorizer. Await its `load` before you call its `authorize`. */
  readonly rbac: Rbac
}

/**
 * A plugin refuses a request by throwing an ApiError. It returns a promise only if it has to wait. Other writes go on meanwhile, and the
 * request starts again if one of them changes its object.
 */
export interface Plugin {
  mutate?(request: Mutation): void | Promise<void>
  validate?(request: AdmissionRequest): void | Promise<void>
  /**
   * Runs at the end of the validating phase, even for a dry run. No other code runs between this hook and the write,
   * but the write may still fail.
   */
  commit?(request: AdmissionRequest): void
}
