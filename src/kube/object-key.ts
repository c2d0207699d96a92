/** Builds the keys of caches and work queues: `namespace/name`, or only `name` for a cluster-scoped object. */
import type { KubeObject } from '../api/resource.ts'

export function keyOf(namespace: string | undefined, name: string): string {
  return namespace === undefined || namespace === '' ? name : `${namespace}/${name}`
}

export function objectKey(object: KubeObject): string {
  return keyOf(object.metadata.namespace, object.metadata.name)
}

/** Splits a key from `keyOf` into its namespace and name. That is unambiguous, because neither can contain a slash. */
export function splitKey(key: string): { namespace?: string; name: string } {
  const slash = key.indexOf('/')
  return slash === -1 ? { name: key } : { namespace: key.slice(0, slash), name: key.slice(slash + 1) }
}
