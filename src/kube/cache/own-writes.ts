/** A read-your-writes overlay on an informer, so that a lagging cache causes neither repeated writes nor stale counts. */
import type { KubeObject } from '../../api/resource.ts'
import { isNewer } from './resource-version.ts'

export interface OwnWrites<T extends KubeObject> {
  /** Records the response to a write or to an uncached read. */
  record(written: T): void
  /** Given a cached object, returns it or the recorded version (same UID), whichever is newer. */
  latest(cached: T): T
  /** What the cache may not show yet, or showed a moment ago. */
  recorded(): Iterable<T>
  /** The object is gone. */
  forget(metadata: { readonly uid?: string | undefined }): void
  /** Whether its deletion was recorded. False does not imply that it exists. */
  isGone(uid: string | undefined): boolean
}

/** Deleted objects to remember; stale references to them resolve within seconds. */
const MAX_TOMBSTONES = 10_000

export function createOwnWrites<T extends KubeObject>(): OwnWrites<T> {
  // Keyed by UID, to avoid building a key for each member of a large pool.
  const written = new Map<string, T>()
  const gone = new Set<string>()
  return {
    record: (object) => {
      const { uid, resourceVersion } = object.metadata
      // No further event would remove it.
      if (gone.has(uid)) return
      const held = written.get(uid)
      // Responses can arrive out of order.
      if (!isNewer(held?.metadata.resourceVersion, resourceVersion)) written.set(uid, object)
    },
    latest: (cached) => {
      const { uid, resourceVersion } = cached.metadata
      const own = written.get(uid)
      if (own === undefined) return cached
      if (isNewer(own.metadata.resourceVersion, resourceVersion)) return own
      written.delete(uid)
      return cached
    },
    recorded: () => written.values(),
    forget: ({ uid = '' }) => {
      written.delete(uid)
      gone.add(uid)
      const [oldest] = gone.size > MAX_TOMBSTONES ? gone : []
      if (oldest !== undefined) gone.delete(oldest)
    },
    isGone: (uid = '') => gone.has(uid),
  }
}
