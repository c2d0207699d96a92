/**
 * The interface to a Kubernetes API, used by controllers, HTTP and backends. `createKubeClient` (kube-client.ts) implements
 * it.
 */
import type { Draft, DraftObject, KubeObject, ResourceType } from '../../api/resource.ts'

export interface ObjectRef {
  readonly name: string
  /** Required for namespaced kinds. */
  readonly namespace?: string
}

export interface ListOptions {
  /** Defaults to all namespaces. */
  readonly namespace?: string
  readonly labelSelector?: string
  readonly fieldSelector?: string
  readonly limit?: number
  readonly continue?: string
  readonly resourceVersion?: string
  readonly signal?: AbortSignal
}

export interface ListResult<T> {
  readonly items: T[]
  readonly resourceVersion: string
  readonly continue?: string
}

export interface WatchOptions extends ListOptions {
  readonly allowBookmarks?: boolean
  /** Seconds after which the server ends the watch. */
  readonly timeoutSeconds?: number
  /** Watch-list: the server first sends the present objects, then a bookmark with `k8s.io/initial-events-end`. */
  readonly sendInitialEvents?: boolean
  /** The objects may lack `managedFields`, which makes them cheaper to read. */
  readonly slim?: boolean
  /** Called once the server has accepted the watch. */
  readonly opened?: () => void
}

export type WatchEvent<T> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: T }
  | { readonly type: 'BOOKMARK'; readonly object: DraftObject }

/** A failed request is thrown as `KubeError`; an `ERROR` event in a watch too (410 as code `Gone`). */
export interface KubeClient {
  get<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef): Promise<T>
  list<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions): Promise<ListResult<T>>
  watch<T extends KubeObject>(type: ResourceType<T>, options: WatchOptions): AsyncIterable<WatchEvent<T>>
  create<T extends KubeObject>(type: ResourceType<T>, object: NoInfer<Draft<T>>, options?: WriteOptions): Promise<T>
  /** PUT; `metadata.resourceVersion` of the object is the fence. */
  replace<T extends KubeObject>(type: ResourceType<T>, object: NoInfer<Draft<T>>, options?: WriteOptions): Promise<T>
  patch<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, patch: Patch, options?: WriteOptions): Promise<T>
  /**
   * Throws `NotFound`, or `Conflict` if a precondition fails. May return the server's response: the object while finalizers
   * hold it, otherwise a Status.
   */
  delete<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, options?: DeleteOptions): Promise<unknown>
  /** Any other path (`/version`, `/readyz`, reviews). Returns parsed JSON, or the text if it is not JSON. */
  raw(method: string, path: string, body?: unknown, options?: { readonly signal?: AbortSignal }): Promise<unknown>
}

export interface Patch {
  readonly type: 'merge' | 'json' | 'strategic' | 'apply'
  /** `json`: RFC 6902 operations; the others: a partial object. */
  readonly body: unknown
}

export interface WriteOptions {
  /** The path segment after the object: the usual writes of a controller go to `status`. */
  readonly subresource?: 'status' | 'scale' | 'resize' | 'ephemeralcontainers'
  /** Default `kobe-operator`. */
  readonly fieldManager?: string
  readonly force?: boolean
  readonly dryRun?: boolean
  /** Called with each warning of the server about an accepted create or patch, such as a field that it dropped. */
  readonly onWarning?: (message: string) => void
  /** The response to a create or patch may lack `managedFields`, which makes it cheaper to read. */
  readonly slim?: boolean
  readonly signal?: AbortSignal
}

export interface DeleteOptions {
  readonly uid?: string
  readonly resourceVersion?: string
  readonly propagationPolicy?: 'Background' | 'Foreground' | 'Orphan'
  readonly gracePeriodSeconds?: number
}
