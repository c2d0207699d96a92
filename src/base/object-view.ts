/**
 * Gives code that runs inside the embedded API server's process direct read access to the stored objects, without HTTP
 * requests. A resource is named `plural.group`. Callers must never modify the objects.
 */
export interface ObjectView<T> {
  get(resource: string, namespace: string | undefined, name: string): T | undefined
  /** Returns the objects in a namespace, or in all namespaces if none is given. */
  list(resource: string, namespace?: string): T[]
  /** Calls `listener` during each write to the resource, before any client learns of the write. Returns a function that unsubscribes. */
  follow(resource: string, listener: (now: T | undefined, before: T | undefined) => void): () => void
  watches(): WatchScope[]
}

/** The objects that one open watch of a client selects. */
export interface WatchScope {
  readonly resource: string
  readonly namespace: string | undefined
  readonly name: string | undefined
}
