/**
 * Defines `KubeClient`, the interface through which controllers, the HTTP API and backends call a Kubernetes API
 * server. `createKubeClient` in `kube-client.ts` implements it.
 */
import type { Draft, DraftObject, KubeObject, ResourceType } from '../../api/resource.ts'

export interface ObjectRef {
  readonly name: string
  /** The object's namespace, which is required for namespaced kinds. */
  readonly namespace?: string
}

export interface ListOptions {
  /** Allows the client to drop `managedFields` from the objects, which makes them cheaper to parse. */
  readonly slim?: boolean
  /** The namespace to list. By default, all namespaces are listed. */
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
  /** Requests a streaming list: the server first sends the existing objects, and then a bookmark with `k8s.io/initial-events-end`. */
  readonly sendInitialEvents?: boolean
  /** A callback that runs once the server has accepted the watch. */
  readonly opened?: () => void
}

export type WatchEvent<T> =
  | { readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'; readonly object: T }
  | { readonly type: 'BOOKMARK'; readonly object: DraftObject }

/**
 * A client for one Kubernetes API. A failed request throws a `KubeError`, and so does an `ERROR` event in a watch.
 * Status 410 has the code `Gone`.
 */
export interface KubeClient {
  get<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef): Promise<T>
  list<T extends KubeObject>(type: ResourceType<T>, options?: ListOptions): Promise<ListResult<T>>
  watch<T extends KubeObject>(type: ResourceType<T>, options: WatchOptions): AsyncIterable<WatchEvent<T>>
  create<T extends KubeObject>(type: ResourceType<T>, object: NoInfer<Draft<T>>, options?: WriteOptions): Promise<T>
  /**
   * Replaces the object with a PUT. If the object has a `metadata.resourceVersion`, the write fails with `Conflict`
   * unless that version is current.
   */
  replace<T extends KubeObject>(type: ResourceType<T>, object: NoInfer<Draft<T>>, options?: WriteOptions): Promise<T>
  patch<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, patch: Patch, options?: WriteOptions): Promise<T>
  /**
   * Deletes an object. Do not rely on the result: a server responds with either the object or a Status.
   * @throws KubeError `NotFound` if the object does not exist, or `Conflict` if a precondition fails.
   */
  delete<T extends KubeObject>(type: ResourceType<T>, ref: ObjectRef, options?: DeleteOptions): Promise<unknown>
  /**
   * Sends a request to any path, such as `/version`, `/readyz` or an access review. Returns the parsed JSON, or the
   * text if it is not JSON.
   */
  raw(method: string, path: string, body?: unknown, options?: { readonly signal?: AbortSignal }): Promise<unknown>
}

export interface Patch {
  readonly type: 'merge' | 'json' | 'strategic' | 'apply'
  /** A list of RFC 6902 operations for a `json` patch, or a partial object for the other patch types. */
  readonly body: unknown
}

export interface WriteOptions {
  /** The subresource to write to. Most writes of a controller go to `status`. */
  readonly subresource?: 'status' | 'scale' | 'resize' | 'ephemeralcontainers'
  /** The field manager that the write is attributed to. The default is `kobe-operator`. */
  readonly fieldManager?: string
  readonly force?: boolean
  readonly dryRun?: boolean
  /** A callback for each warning that the server returns with an accepted create or patch, for example about a field that it dropped. */
  readonly onWarning?: (message: string) => void
  /** Allows the client to drop `managedFields` from the response to a create or patch, which makes it cheaper to parse. */
  readonly slim?: boolean
  readonly signal?: AbortSignal
}

export interface DeleteOptions {
  readonly uid?: string
  readonly resourceVersion?: string
  readonly propagationPolicy?: 'Background' | 'Foreground' | 'Orphan'
  readonly gracePeriodSeconds?: number
}
