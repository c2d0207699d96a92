/** A real informer whose lists and watch events come from the test. */
import { EventEmitter, on } from 'node:events'
import { setImmediate } from 'node:timers/promises'
import { onTestFinished } from 'vitest'
import type { KubeObject, ResourceType } from '../../../src/api/resource.ts'
import { type Change, createInformer, type Informer } from '../../../src/kube/cache/informer.ts'
import type { KubeClient, WatchEvent, WatchOptions } from '../../../src/kube/client/client.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { FakeClock } from './fake-clock.ts'
import { createMemoryKube } from './memory-kube.ts'

export interface ScriptedInformer<T extends KubeObject> {
  readonly cache: Informer<T>
  /** Resolves when the informer has handled the event. */
  deliver(type: Change<T>['type'], object: T): Promise<void>
  /** Expires the watch. Resolves when the informer has listed again and found nothing. */
  relistEmpty(): Promise<void>
}

export async function startScriptedInformer<T extends KubeObject>(type: ResourceType<T>): Promise<ScriptedInformer<T>> {
  const events = new EventEmitter()
  const clock = new FakeClock()
  const client: KubeClient = {
    ...createMemoryKube(),
    list: async () => ({ items: [], resourceVersion: '0' }),
    async *watch<U>(_type: unknown, { signal }: WatchOptions) {
      for await (const [event] of on(events, 'event', { signal })) yield event as WatchEvent<U>
    },
  }
  const stopping = new AbortController()
  onTestFinished(() => stopping.abort())
  const cache = createInformer(client, type, { clock })
  await cache.start(stopping.signal)
  await setImmediate()
  return {
    cache,
    async deliver(kind, object) {
      events.emit('event', { type: kind, object })
      await setImmediate()
    },
    async relistEmpty() {
      events.emit('error', new KubeError('Gone', 'too old resource version'))
      await clock.advance(1_000)
    },
  }
}
