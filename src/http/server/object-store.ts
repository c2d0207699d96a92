/** The cached objects of one kind by name, with a fallback to the API server and change subscriptions. */

import type { KubeObject } from '../../api/resource.ts'
import type { Informer } from '../../kube/cache/informer.ts'
import type { KubeClient } from '../../kube/client/client.ts'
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
