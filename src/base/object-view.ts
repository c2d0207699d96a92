/** What a program in the process of an API server can read without a request. A resource is `plural.group`. Never change an object. */
export interface ObjectView<T> {
  get(resource: string, namespace: string | undefined, name: string): T | undefined
  /** Without a namespace, it returns the objects of all. */
  list(resource: string, namespace?: string): T[]
  /** Calls `listener` during each write, before any client learns of it. Returns a function that stops this. */
  follow(resource: string, listener: (now: T | undefined, before: T | undefined) => void): () => void
  watches(): WatchScope[]
}

/** What a client watches. */
export interface WatchScope {
  readonly resource: string
  readonly namespace: string | undefined
  readonly name: string | undefined
}
