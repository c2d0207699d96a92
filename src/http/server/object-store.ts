/**
 * The informer cache plus this replica's own writes that it has not shown yet, so that a client can read an object right
 * after creating it.
 */
import type { KubeObject, ResourceType } from '../../api/resource.ts'
import { compareResourceVersions } from '../../kube/cache/resource-version.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import type { ObjectCache } from '../deps.ts'
import { createNameSignals } from './name-signals.ts'
import { readObject } from './read-object.ts'

export interface ObjectStore<T extends KubeObject> {
  /** Newest state known here, without asking the API server. */
  peek(name: string): Readonly<T> | undefined
  /** `peek`, falling back to the API server. */
  find(name: string): Promise<Readonly<T> | undefined>
  /** Reads from the API server. */
  read(name: string): Promise<T | undefined>
  /** `read`, and keeps the result until the cache has caught up. */
  refresh(name: string): Promise<T | undefined>
  list(): Readonly<T>[]
  /** Records an own write. */
  wrote(object: T): void
  /** Called after each change of the object, including deletion. */
  onChange(name: string, listener: () => void): () => void
  /** Called with the name of every object that changes. */
  onAnyChange(listener: (name: string) => void): () => void
  close(): void
}

export interface ObjectStoreDeps<T extends KubeObject> {
  readonly cache: ObjectCache<T>
  readonly client: KubeClient
  readonly clock: Clock
  readonly type: ResourceType<T>
  readonly namespace: string
}

/** Hooks for maintaining indexes. */
interface ObjectStoreHooks<T> {
  /** The object was added or updated. */
  appeared(object: Readonly<T>): void
  vanished(object: Readonly<T>): void
}

const NO_HOOKS = { appeared: () => undefined, vanished: () => undefined }

/** Expires an own write that never reaches the cache because the object was deleted first. */
const OWN_WRITE_TTL_MS = 5_000

interface OwnWrite<T> {
  readonly object: T
  cancelTimer(): void
}

export function createObjectStore<T extends KubeObject>(
  { cache, client, clock, type, namespace }: ObjectStoreDeps<T>,
  { appeared, vanished }: ObjectStoreHooks<T> = NO_HOOKS,
): ObjectStore<T> {
  const ownWrites = new Map<string, OwnWrite<T>>()
  const signals = createNameSignals()

  const forget = (name: string): void => {
    ownWrites.get(name)?.cancelTimer()
    ownWrites.delete(name)
  }
  const remember = (name: string, object: T): void => {
    forget(name)
    appeared(object)
    const cancelTimer = clock.setTimer(OWN_WRITE_TTL_MS, () => {
      ownWrites.delete(name)
      if (cache.get(namespace, name) === undefined) vanished(object)
    })
    ownWrites.set(name, { object, cancelTimer })
  }
  const unsubscribe = cache.on((event) => {
    const { object } = event
    if (object.metadata.namespace !== namespace) return
    const name = object.metadata.name
    const isGone = event.type === 'DELETED'
    const own = ownWrites.get(name)
    if (own !== undefined && (isGone || !isOlder(object, own.object))) forget(name)
    ;(isGone ? vanished : appeared)(object)
    signals.announce(name)
  })

  const peek = (name: string): Readonly<T> | undefined => newer(ownWrites.get(name)?.object, cache.get(namespace, name))
  const read = (name: string): Promise<T | undefined> => readObject(client, type, { name, namespace })
  const wrote = (object: T): void => {
    const name = object.metadata.name
    if (!isOlder(object, peek(name))) remember(name, object)
    signals.announce(name)
  }
  const refresh = async (name: string): Promise<T | undefined> => {
    const object = await read(name)
    if (object !== undefined) wrote(object)
    return object
  }
  return {
    peek,
    read,
    wrote,
    refresh,
    find: async (name) => peek(name) ?? (await refresh(name)),
    list() {
      const cached = cache.list().filter(({ metadata }) => metadata.namespace === namespace)
      const names = new Set([...cached.map(({ metadata }) => metadata.name), ...ownWrites.keys()])
      return [...names].map(peek).filter((object) => object !== undefined)
    },
    onChange: signals.on,
    onAnyChange: signals.onAny,
    close() {
      unsubscribe()
      for (const name of [...ownWrites.keys()]) forget(name)
    },
  }
}

type Versioned = Pick<KubeObject, 'metadata'>

function newer<T extends Versioned>(own: T | undefined, cached: T | undefined): T | undefined {
  if (own === undefined || cached === undefined) return own ?? cached
  return isOlder(cached, own) ? own : cached
}

/** Versions that cannot be compared count as newer, so the cache wins. */
function isOlder(object: Versioned, than: Versioned | undefined): boolean {
  if (than === undefined) return false
  const order = compareResourceVersions(object.metadata.resourceVersion, than.metadata.resourceVersion)
  return order !== undefined && order < 0
}
