/** What an admission plugin is told about a request, and what it can do about it. */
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
  /** The resource in the URL. For a subresource it is the parent. */
  readonly definition: ResourceDefinition
  /** Empty for the object itself. */
  readonly subresource: string
  /** Empty for a cluster-scoped object, except that a Namespace counts as being in itself `[k8s]`. */
  readonly namespace: string
  /** Empty while an object with `generateName` is mutated. */
  readonly name: string
  /**
   * Unset for DELETE. For some subresources it is of another kind, such as Scale, Eviction or PodExecOptions, and `metadata` may be
   * missing. Never modify it.
   */
  readonly object: StoredObject | undefined
  /** Set for UPDATE and DELETE. Never modify it. */
  readonly oldObject: StoredObject | undefined
}

/** Who makes a request, and how. */
export interface Sender {
  readonly user: UserInfo
  /** Set if the object is not of the resource's own kind. */
  readonly kind?: GroupVersionKind
  options(operation: Operation): JsonObject | undefined
  warn(text: string): void
}

export interface AdmissionRequest extends Change {
  /** The kind of `object` and `oldObject`. */
  readonly kind: GroupVersionKind
  readonly user: UserInfo
  readonly dryRun: boolean
  /** CreateOptions, UpdateOptions or DeleteOptions. Unset for CONNECT. */
  readonly options: JsonObject | undefined
  /** Sends a `Warning` header, also if the request fails. A text is sent once. */
  warn(text: string): void
  /** Adds an annotation to the request's audit event. The first value of a key is kept. */
  annotate(key: string, value: string): void
}

export interface Mutation extends AdmissionRequest {
  /**
   * Decodes and defaults `object`, and makes it the request's `object`.
   * @returns whether that changed anything
   * @throws ApiError 400 if it is not an object of the request's kind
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
  /** Await `load` before `authorize`. */
  readonly rbac: Rbac
}

/**
 * A plugin refuses a request by throwing an ApiError. It returns a promise only if it has to wait. Other writes go on meanwhile, and the
 * request starts again if one of them changes its object.
 */
export interface Plugin {
  mutate?(request: Mutation): void | Promise<void>
  validate?(request: AdmissionRequest): void | Promise<void>
  /** The last part of the phase `validate`, also for a dry run. Nothing else runs between this and the write, which may still fail. */
  commit?(request: AdmissionRequest): void
}
