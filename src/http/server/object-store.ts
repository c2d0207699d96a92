/** Looks up the cached objects of one kind by name, falls back to the API server, and announces changes to subscribers. */

import type { KubeObject } from '../../api/resource.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import { readObject } from './read-object.ts'

/** Lets listeners subscribe to the changes of one object by its name, or to the changes of all objects. */
interface NameSignals {
  on(name: string, listener: () => void): () => void
  onAny(listener: (name: string) => void): () => void
  announce(name: string): void
}

export interface ObjectStore<T extends KubeObject> {
  /** Returns the cached object, without asking the API server. */
  peek(name: string): Readonly<T> | undefined
  /** Returns the cached object, or reads it from the API server if it is not cached. */
  find(name: string): Promise<Readonly<T> | undefined>
  /** Reads the object from the API server, and leaves the cache unchanged. */
  read(name: string): Promise<T | undefined>
  /** Reads the object from the API server, and puts it in the cache until the watch has caught up. */
  refresh(name: string): Promise<T | undefined>
  list(): Readonly<T>[]
  /** Puts an object that this replica has just written in the cache, and notifies its subscribers. */
  wrote(object: T): void
  /** Calls `listener` after each change of the named object, including its deletion. Returns the unsubscribe function. */
  onChange(name: string, listener: () => void): () => void
  /** Calls `listener` with the name of every object that changes. Returns the unsubscribe function. */
  onAnyChange(listener: (name: string) => void): () => void
  close(): void
}

export interface ObjectStoreDeps<T extends KubeObject> {
  readonly cache: Informer<T>
  readonly client: KubeClient
  readonly namespace: string
}

export function createObjectStore<T extends KubeObject>({
  cache,
  client,
  namespace,
}: ObjectStoreDeps<T>): ObjectStore<T> {
  const signals = createNameSignals()
  const peek = (name: string): Readonly<T> | undefined => cache.get(namespace, name)
  const read = (name: string): Promise<T | undefined> => readObject(client, cache.type, { name, namespace })
  const wrote = (object: T): void => {
    cache.record(object)
    signals.announce(object.metadata.name)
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
    list: () => cache.list().filter(({ metadata }) => metadata.namespace === namespace),
    onChange: signals.on,
    onAnyChange: signals.onAny,
    close: cache.on(({ object: { metadata } }) => {
      if (metadata.namespace === namespace) signals.announce(metadata.name)
    }),
  }
}

function createNameSignals(): NameSignals {
  const listeners = new Map<string, Set<() => void>>()
  const anyListeners = new Set<(name: string) => void>()
  return {
    on(name, listener) {
      const set = listeners.getOrInsert(name, new Set()).add(listener)
      return () => {
        set.delete(listener)
        if (set.size === 0 && listeners.get(name) === set) listeners.delete(name)
      }
    },
    onAny(listener) {
      anyListeners.add(listener)
      return () => anyListeners.delete(listener)
    },
    announce(name) {
      for (const listener of [...(listeners.get(name) ?? [])]) listener()
      for (const listener of [...anyListeners]) listener(name)
    },
  }
}
