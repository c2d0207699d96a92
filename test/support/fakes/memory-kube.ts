/** A client of an API in memory. It logs its calls, lets a test fail them, and returns copies. */
import type { KubeObject, ResourceType } from '../../../src/api/resource.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { MemoryApiServer, resourceOf } from './memory-api-server.ts'

export interface StoreChange {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly resource: string
  readonly object: KubeObject
}

export interface KubeCall {
  readonly verb: 'get' | 'list' | 'create' | 'replace' | 'patch' | 'delete' | 'raw'
  readonly resource: string
  readonly name: string
}

export interface MemoryKube extends KubeClient {
  /** Every call so far, in order. */
  readonly calls: KubeCall[]
  /** Called after a call is recorded and before it is applied; throw from it to fail the call. */
  beforeCall: ((call: KubeCall) => void | Promise<void>) | undefined
  /** Calls the listener synchronously after each change. Returns the unsubscribe function. */
  onChange(listener: (change: StoreChange) => void): () => void
  /** A client over the same objects with a call log of its own: another replica. */
  replica(): MemoryKube
}

export function createMemoryKube(): MemoryKube {
  return clientOf(new MemoryApiServer(systemClock))
}

function clientOf(server: MemoryApiServer): MemoryKube {
  const client = server.client()
  const send = async <T>(
    verb: KubeCall['verb'],
    to: ResourceType | string,
    name: string | undefined,
    request: () => Promise<T>,
  ): Promise<T> => {
    const call = { verb, resource: typeof to === 'string' ? to : resourceOf(to).replace(/^\//, ''), name: name ?? '' }
    kube.calls.push(call)
    // Wait one event loop turn, because a real call never returns synchronously.
    await new Promise((resolve) => setImmediate(resolve))
    await kube.beforeCall?.(call)
    return structuredClone(await request())
  }
  const kube: MemoryKube = {
    calls: [],
    beforeCall: undefined,
    onChange(listener) {
      let isSubscribed = true
      server.listeners.push(({ type, resource, object }) => {
        if (isSubscribed && type !== 'EVICTED') listener({ type, resource, object: structuredClone(object) })
      })
      return () => {
        isSubscribed = false
      }
    },
    replica: () => clientOf(server),
    get: (type, ref) => send('get', type, ref.name, () => client.get(type, ref)),
    list: (type, options) => send('list', type, '', () => client.list(type, options)),
    async *watch(type, options) {
      for await (const event of client.watch(type, options)) yield structuredClone(event)
    },
    create: (type, object) => send('create', type, object.metadata.name, () => client.create(type, object)),
    replace: (type, object, options) =>
      send('replace', type, object.metadata.name, () => client.replace(type, object, options)),
    patch: (type, ref, patch, options) =>
      send('patch', type, ref.name, () => {
        if (patch.type !== 'merge') throw new Error(`memory-kube speaks merge patch only, not ${patch.type}`)
        return client.patch(type, ref, patch, options)
      }),
    delete: (type, ref, options) => send('delete', type, ref.name, () => client.delete(type, ref, options)),
    raw: (method, path) => send('raw', path, method, () => client.raw(method, path)),
  }
  return kube
}
